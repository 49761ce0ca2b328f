import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Node scripts on the programs and files of CentOS 7 and Rocky Linux 8.
@Suite(.limited(.io), .needs(.sandbox)) struct EnterpriseLinuxTests {
  @Test func anEmptyArrayIsUnboundAsInBash42() async throws {
    let sandbox = try NodeSandbox()
    #expect(try await !sandbox.run(#"set -u; a=(); echo "${a[@]}""#).succeeded)
    #expect(try await sandbox.run(#"set -u; a=(); echo ${a[@]+"${a[@]}"} ${#a[@]}"#).succeeded)
  }

  @Test(arguments: [#"\0"#, #"\377"#])
  func aLogIsReadPastABinaryByte(_ byte: String) async throws {
    let sandbox = try InstallSandbox()
    let result = try await sandbox.node.run(
      NodeScript(files: [PackageResources.capture_sh]).text
        + "\nexceeds /log 8 && ! exceeds /log 9 && json_file /log && echo \"$REPLY\"",
      before: "printf 'begin\(byte)end' >/log")
    #expect(result.standardOutput.hasPrefix("\"begin?end"))
  }

  // MARK: journalctl

  /// Before 245, `-n N -r` goes N entries back and reads backwards from there (systemd issue 1596).
  private static let journalctl = #"""
    last=$(cat /var/stub/entries)
    while (($#)); do
      [ "$1" != -n ] || last=$((last > $2 ? last - $2 + 1 : 1))
      shift
    done
    for ((i = last; i > 0; i--)); do
      printf '{"__CURSOR":"i=%d","__REALTIME_TIMESTAMP":"%d","MESSAGE":"%d"}\n' $i $i $i
    done
    """#

  @Test(arguments: [(300, 200), (300, 300), (10, 200), (20_000, 5)])
  func theNewestLinesAreRead(_ entries: Int, _ lines: Int) async throws {
    let sandbox = try NodeSandbox()
    try sandbox.program("usr/local/sbin/journalctl", Self.journalctl)
    try sandbox.write("var/stub/entries", "\(entries)\n")
    let result = try await sandbox.run(
      NodeTask.readLogs(LogRequest(units: ["a.service"], lines: lines)).script)
    let (found, reading) = LogReport.entries(in: result.standardOutput, of: Preparing.node)
    #expect(found.compactMap { Int($0.message) } == Array((1...entries).suffix(lines)))
    #expect(reading.isWhole && !reading.isCut && reading.faults.isEmpty)
  }

  // MARK: curl

  /// Before 7.66 the error follows the line of `-w` (src/tool_operate.c).
  private static let oldCurl = #"""
    /host/usr/bin/curl "$@" | while IFS= read -r line; do
      case $line in
        'curl: ('*) error=$line ;;
        [0-9][0-9][0-9]\ *) printf '%s\n' "$line" ${error:+"$error"}; error= ;;
      esac
    done
    """#

  private struct Answer: Decodable, Equatable {
    var status: Int
    var http: Int
  }

  @Test(arguments: [false, true])
  func eachErrorBelongsToItsURL(isOld: Bool) async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
    if isOld { try sandbox.node.program("usr/local/sbin/curl", Self.oldCurl) }
    try sandbox.answer("10.1.1.49:80", "/", "whole")
    let (good, refused) = ("http://10.1.1.49:80/", "http://10.1.1.49:81/")
    let script = NodeScript(
      [
        ("names", .list(["a", "b", "c", "d"])), ("urls", .list([good, refused, good, refused])),
        ("bodies", .list(["", "", "", ""])),
      ], files: [PackageResources.capture_sh, PackageResources.requests_sh])
    let result = try await sandbox.node.run(
      script.text + "\nmake_work_folder; send_requests; finish",
      before: sandbox.start("http", "10.1.1.49:80"))
    let report = try NodeReport(result, of: "asking")
    let (ok, failed) = (Answer(status: 0, http: 200), Answer(status: 7, http: 0))
    #expect(["a", "b", "c", "d"].flatMap { report.records($0) } == [ok, failed, ok, failed])
  }

  // MARK: yum

  private static func preparation(_ file: String) throws -> Preparation {
    let spec = try #require(readClusterFile("version: 1\n" + file).cluster)
    return Preparation(role: .agent, version: spec.dcos.version, packages: spec.packages)
  }

  private static func sandbox(_ id: String, _ version: String) throws -> NodeSandbox {
    let sandbox = try Preparing.sandbox()
    try sandbox.write("etc/os-release", "ID=\"\(id)\"\nVERSION_ID=\"\(version)\"\n")
    return sandbox
  }

  @Test func theLockOfYum3IsWaitedFor() async throws {
    let sandbox = try Preparing.sandbox()
    try sandbox.write("var/stub/yum-faults", "lock3\nlock3\n")
    #expect(try await Preparing.prepare(sandbox)["docker"]?.state == .fixed)
    #expect(try !sandbox.takeCalls().contains { $0.contains("expire-cache") })
  }

  @Test(arguments: [
    ("17.06.2", "17.06.2.ce-3.el7"), ("18.06.1", "18.06.1.ce-3.el7"),
    ("18.06.1.ce", "18.06.1.ce-3.el7"), ("3:20.10.24-3.el7", "20.10.24-3.el7"),
  ])
  func aPinnedDockerIsInstalledOnce(_ pin: String, _ installed: String) async throws {
    let sandbox = try Preparing.sandbox()
    let preparation = try Self.preparation("packages: {docker: {version: '\(pin)'}}")
    #expect(try await Preparing.prepare(sandbox, preparation)["docker"]?.state == .fixed)
    #expect(sandbox.read("var/stub/rpm/docker-ce") == installed + "\n")
    #expect(try sandbox.takeCalls().count { $0.hasPrefix("yum") } == 1)
  }

  private static let base = """
    [base]
    mirrorlist=http://mirrorlist.centos.org/?release=$releasever&arch=$basearch&repo=os
    #baseurl=http://mirror.centos.org/centos/$releasever/os/$basearch/
    gpgcheck=1

    """

  @Test func centOS7GetsTheVault() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    let own = "[site]\nbaseurl=http://mirror.example.com/centos/7/\n"
    try sandbox.write("etc/yum.repos.d/CentOS-Base.repo", Self.base)
    try sandbox.write("etc/yum.repos.d/site.repo", own)
    _ = try await Preparing.prepare(sandbox, Self.preparation(""))
    let lines = sandbox.read("etc/yum.repos.d/CentOS-Base.repo")?.split(separator: "\n")
    #expect(
      lines?.filter { !$0.hasPrefix("#") } == [
        "[base]", "baseurl=http://vault.centos.org/centos/$releasever/os/$basearch/", "gpgcheck=1",
      ])
    #expect(sandbox.read("etc/yum.repos.d/CentOS-Base.repo.before-dcosforge") == Self.base)
    #expect(sandbox.read("etc/yum.repos.d/site.repo") == own)
    #expect(sandbox.read("etc/yum.repos.d/docker-ce.repo")?.contains("/centos/7/") == true)
  }

  @Test func aNodeThatNeedsNoPackageKeepsItsRepositories() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    _ = try await Preparing.prepare(sandbox, Self.preparation(""))
    try sandbox.write("etc/yum.repos.d/CentOS-Base.repo", Self.base)
    let facts = try await Preparing.facts(sandbox, Self.preparation(""))
    #expect(facts.prerequisites.filter(\.isToDo) == [])
  }

  /// DC/OS 1.11.2 refuses Docker 19.03, and el8's repository has no older one.
  @Test(arguments: [
    ("dcos: {version: 2.2.1}", "/centos/8/", "19.03.15"),
    ("dcos: {version: 1.11.2}", "/centos/7/", "18.09.9"),
    ("dcos: {version: 2.2.1}\npackages: {docker: {version: 18.09.9}}", "/centos/7/", "18.09.9"),
    ("dcos: {version: 2.2.1}\npackages: {docker: {version: 20.10.24}}", "/centos/8/", "20.10.24"),
  ])
  func rocky8GetsADockerThatItsRepositoryHas(_ file: String, _ path: String, _ version: String)
    async throws
  {
    let sandbox = try Self.sandbox("rocky", "8.10")
    #expect(try await Preparing.prepare(sandbox, Self.preparation(file))["docker"]?.state == .fixed)
    let repository = try #require(sandbox.read("etc/yum.repos.d/docker-ce.repo"))
    #expect(repository.contains(path) && repository.contains("module_hotfixes=1"))
    #expect(sandbox.read("var/stub/rpm/docker-ce")?.hasPrefix(version) == true)
  }

  @Test func rocky8KeepsTheDefaultDockerThatItHas() async throws {
    let sandbox = try Self.sandbox("rocky", "8.10")
    for name in ["docker-ce", "docker-ce-cli"] { try sandbox.package(name, "18.09.9-3.el7") }
    let facts = try await Preparing.facts(sandbox, Self.preparation("dcos: {version: 2.2.1}"))
    #expect(facts.prerequisites.first { $0.item == "docker" }?.state == .satisfied)
  }

  @Test func theOperatorsDockerRepositoryStays() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    let own = "[docker-ce-stable]\nbaseurl=http://mirror.example.com/docker/\n"
    try sandbox.write("etc/yum.repos.d/docker-ce.repo", own)
    _ = try await Preparing.prepare(sandbox, Self.preparation(""))
    #expect(sandbox.read("etc/yum.repos.d/docker-ce.repo") == own)
  }

  /// cloud-init 19.4 writes it again at each first boot.
  @Test func bothSpellingsOfTheLocaleAreRight() async throws {
    let sandbox = try Preparing.sandbox()
    try sandbox.write("etc/locale.conf", "LANG=en_US.UTF-8\n")
    try sandbox.write("etc/environment", "LANG=\"en_US.UTF-8\"\nLC_ALL=en_US.utf8\n")
    // The sandbox need not have the locale itself.
    let request = FactsRequest(
      role: .master, preparation: Preparing.preparation(), time: TimeSettings(servers: []))
    let script = NodeTask.facts(request).script.replacing("! locale_works", with: "false")
    let facts = try FactsReport(await sandbox.run(script), on: Preparing.node)
    #expect(facts.prerequisites.first { $0.item == "locale" }?.state == .satisfied)
  }
}
