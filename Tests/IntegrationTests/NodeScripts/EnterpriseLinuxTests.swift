import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the node scripts against imitations of CentOS 7 and Rocky Linux 8.
@Suite(.limited(.io), .needs(.sandbox)) struct EnterpriseLinuxTests {
  @Test func sandboxTreatsEmptyArrayAsUnboundLikeBash42() async throws {
    let sandbox = try NodeSandbox()
    #expect(try await !sandbox.run(#"set -u; a=(); echo "${a[@]}""#).succeeded)
    #expect(try await sandbox.run(#"set -u; a=(); echo ${a[@]+"${a[@]}"} ${#a[@]}"#).succeeded)
  }

  @Test(arguments: [#"\0"#, #"\377"#])
  func nodeScriptReadsALogFilePastANULOrInvalidByte(_ byte: String) async throws {
    let sandbox = try InstallSandbox()
    let result = try await sandbox.node.run(
      NodeScript.libraries(["capture"])
        + "\nexceeds /log 8 && ! exceeds /log 9 && json_file /log && echo \"$REPLY\"",
      before: "printf 'begin\(byte)end' >/log")
    #expect(result.standardOutput.hasPrefix(byte == #"\0"# ? "\"begin?end" : "\"begin\u{FFFD}end"))
  }

  @Test(arguments: [1, 1000]) func nodeScriptPassesUTF8Unchanged(copies: Int) async throws {
    let text = String(repeating: "Umsätze 東京 می‌خواهم ", count: copies)
    let result = try await InstallSandbox().node.run(
      NodeScript.libraries(["capture"]) + "\njson_file /log; echo \"$REPLY\"",
      before: "printf %s \(text.shellQuoted) >/log")
    #expect(result.standardOutput.hasPrefix("\"" + text))
  }

  // MARK: journalctl

  /// A stub of journalctl before systemd 245, in which `-n N -r` skips N entries back and then
  /// reads backward from there (systemd issue 1596).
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
  func logScriptReturnsNewestLinesWithOldJournalctl(_ entries: Int, _ lines: Int) async throws {
    let sandbox = try NodeSandbox()
    try sandbox.program("usr/local/sbin/journalctl", Self.journalctl)
    try sandbox.write("var/stub/entries", "\(entries)\n")
    let result = try await sandbox.run(
      LogRequest(units: ["a.service"], lines: lines).script)
    let (found, reading) = LogReport.entries(in: result.standardOutput, of: PrepareFixtures.node)
    #expect(found.compactMap { Int($0.message) } == Array((1...entries).suffix(lines)))
    #expect(reading.isComplete && !reading.isTruncated && reading.faults.isEmpty)
  }

  // MARK: curl

  /// A stub of curl before 7.66, which prints an error after the `-w` line (src/tool_operate.c).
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
  func curlErrorsAreAttributedToCorrectURLWithOldAndNewCurl(isOld: Bool) async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
    if isOld { try sandbox.node.program("usr/local/sbin/curl", Self.oldCurl) }
    try sandbox.answer("10.1.1.49:80", "/", "whole")
    let good = "http://10.1.1.49:80/"
    let refused = "http://10.1.1.49:81/"
    let variables: ScriptVariables = [
      "names": ["a", "b", "c", "d"], "urls": [good, refused, good, refused],
      "bodies": ["", "", "", ""],
    ]
    let result = try await sandbox.node.run(
      variables.text + NodeScript.body(of: "ask"),
      before: sandbox.start("http", "10.1.1.49:80"))
    let report = try NodeReport(result, of: "asking")
    let ok = Answer(status: 0, http: 200)
    let failed = Answer(status: 7, http: 0)
    #expect(["a", "b", "c", "d"].flatMap { report.records($0) } == [ok, failed, ok, failed])
  }

  // MARK: yum

  private static func preparation(_ file: String) throws -> Preparation {
    let spec = try #require(readClusterFile("version: 1\n" + file).cluster)
    return Preparation(role: .agent, version: spec.dcos.version, packages: spec.packages)
  }

  private static func sandbox(_ id: String, _ version: String) throws -> NodeSandbox {
    let sandbox = try PrepareFixtures.sandbox()
    try sandbox.write("etc/os-release", "ID=\"\(id)\"\nVERSION_ID=\"\(version)\"\n")
    return sandbox
  }

  @Test func prepareWaitsWhileYum3IsLocked() async throws {
    let sandbox = try PrepareFixtures.sandbox()
    try sandbox.write("var/stub/yum-faults", "lock3\nlock3\n")
    #expect(try await PrepareFixtures.prepare(sandbox)["docker"]?.state == .fixed)
    #expect(try !sandbox.takeCalls().contains { $0.contains("expire-cache") })
  }

  @Test(arguments: [
    ("17.06.2", "17.06.2.ce-3.el7"), ("18.06.1", "18.06.1.ce-3.el7"),
    ("18.06.1.ce", "18.06.1.ce-3.el7"), ("3:20.10.24-3.el7", "20.10.24-3.el7"),
  ])
  func prepareInstallsPinnedDockerVersionWithOneYumCall(_ pin: String, _ installed: String)
    async throws
  {
    let sandbox = try PrepareFixtures.sandbox()
    let preparation = try Self.preparation("packages: {docker: {version: '\(pin)'}}")
    #expect(try await PrepareFixtures.prepare(sandbox, preparation)["docker"]?.state == .fixed)
    #expect(sandbox.read("var/stub/rpm/docker-ce") == installed + "\n")
    #expect(try sandbox.takeCalls().count { $0.hasPrefix("yum") } == 1)
  }

  private static let base = """
    [base]
    mirrorlist=http://mirrorlist.centos.org/?release=$releasever&arch=$basearch&repo=os
    #baseurl=http://mirror.centos.org/centos/$releasever/os/$basearch/
    gpgcheck=1

    """

  private static let vault = "baseurl=http://vault.centos.org/centos/$releasever/os/$basearch/"
  private static let mirror = "https://archive.kernel.org/centos-vault/7.9.2009/os/$basearch/"
  private static let dockerKey = "etc/pki/rpm-gpg/RPM-GPG-KEY-dcosforge-docker"

  /// The repository files of dcosforge 0.2.0, which list only one server each.
  private static let singleSources = [
    "CentOS-Base.repo.before-dcosforge": base,
    "CentOS-Base.repo": "[base]\n\(vault)\ngpgcheck=1\n",
    "docker-ce.repo": """
    [docker-ce-stable]
    name=Docker CE Stable - $basearch
    baseurl=https://download.docker.com/linux/centos/7/$basearch/stable
    enabled=1
    gpgcheck=1
    gpgkey=https://download.docker.com/linux/centos/gpg

    """,
  ]

  @Test func prepareAddsNoFallbackMirrorsOnCentOS7WhileCentOSVaultIsReachable() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    let own = "[site]\nbaseurl=http://mirror.example.com/centos/7/\n"
    try sandbox.write("etc/yum.repos.d/CentOS-Base.repo", Self.base)
    try sandbox.write("etc/yum.repos.d/site.repo", own)
    _ = try await PrepareFixtures.prepare(sandbox, Self.preparation(""))
    let lines = sandbox.read("etc/yum.repos.d/CentOS-Base.repo")?.split(separator: "\n")
    #expect(
      lines?.filter { !$0.hasPrefix("#") } == [
        "[base]", "failovermethod=priority", "mddownloadpolicy=xml",
        "\(Self.vault)", "gpgcheck=1",
      ])
    #expect(sandbox.read("etc/yum.repos.d/CentOS-Base.repo.before-dcosforge") == Self.base)
    #expect(sandbox.read("etc/yum.repos.d/site.repo") == own)
    #expect(sandbox.read("etc/yum.repos.d/docker-ce.repo")?.contains("/centos/7/") == true)
    #expect(sandbox.read("etc/yum.repos.d/docker-ce.repo")?.contains("aliyun") == false)
  }

  @Test(arguments: [false, true])
  func yumFailureAddsFallbackMirrorsUnlessPrerequisitesAreAlreadyInstalled(isPrepared: Bool)
    async throws
  {
    let sandbox = try Self.sandbox("centos", "7")
    let preparation = try Self.preparation("")
    if isPrepared { _ = try await PrepareFixtures.prepare(sandbox, preparation) }
    for (name, text) in Self.singleSources { try sandbox.write("etc/yum.repos.d/\(name)", text) }
    try sandbox.write("var/stub/yum-faults", "mirror\n")
    let state = try await PrepareFixtures.prepare(sandbox, preparation)["repositories"]?.state
    let expected: PrerequisiteRecord.State = isPrepared ? .satisfied : .fixed
    #expect(state == expected)
    let base = try #require(sandbox.read("etc/yum.repos.d/CentOS-Base.repo"))
    let docker = try #require(sandbox.read("etc/yum.repos.d/docker-ce.repo"))
    #expect(base.contains(Self.mirror) != isPrepared)
    #expect(docker.contains("mirrors.aliyun.com") != isPrepared)
    #expect(sandbox.read("etc/yum.repos.d/CentOS-Base.repo.before-dcosforge") == Self.base)
  }

  @Test func repositoryWithoutSignatureChecksGetsNoFallbackMirror() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    try sandbox.write("etc/yum.repos.d/CentOS-Base.repo", "[base]\n\(Self.vault)\ngpgcheck=0\n")
    try sandbox.write("var/stub/yum-faults", "mirror\n")
    _ = try await PrepareFixtures.prepare(sandbox)
    let base = try #require(sandbox.read("etc/yum.repos.d/CentOS-Base.repo"))
    #expect(base.contains("mddownloadpolicy=xml") && !base.contains(Self.mirror))
  }

  /// For the key file with this checksum, gpg reports Docker's published fingerprint.
  @Test func prepareInstallsBuiltInDockerSigningKey() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    try sandbox.link(["sha256sum"])
    _ = try await PrepareFixtures.prepare(sandbox, Self.preparation(""))
    let docker = try #require(sandbox.read("etc/yum.repos.d/docker-ce.repo"))
    #expect(docker.contains("gpgcheck=1\ngpgkey=file:///\(Self.dockerKey)\n"))
    let sum = try await sandbox.run("sha256sum /\(Self.dockerKey)").standardOutput
    #expect(sum.hasPrefix("e6c650e0700b1bf4868b693b30761b926844befc8a0acb7ac0dd9b1faf1b7423"))
  }

  @Test func failedYumInstallIsRetriedWithXMLMetadata() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    try sandbox.write("var/stub/yum-faults", "mirror\n")
    _ = try await PrepareFixtures.prepare(sandbox)
    let installs = try sandbox.takeCalls().filter { $0.contains(" install ") }
    #expect(installs.map { $0.contains("mddownloadpolicy=xml") } == [false, true])
  }

  @Test func clusterFileSnippetSuggestedAfterYumFailureIsValid() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    try sandbox.write("etc/yum.repos.d/CentOS-Base.repo", Self.base)
    let detail = "yum failed: [Errno 14] HTTPS Error 403 - Forbidden"
    let report = PrepareReport(items: [
      PrerequisiteRecord(item: "docker", state: .failed, detail: detail, cause: "yum")
    ])
    let own = report.failure(
      on: PrepareFixtures.node, packages: PrepareFixtures.preparation().packages)
    #expect(own?.advice.contains("packages:") == false)

    let pinned = try Self.preparation("packages: {docker: {version: 18.09.1}}").packages
    let error = try #require(report.failure(on: PrepareFixtures.node, packages: pinned))
    let details = error.addingAdvice("check the firewall").detailLines
    let advice = try #require(details.first(where: { $0.contains("\npackages:\n") }))
    let preparation = try Self.preparation(String(advice.drop(while: { $0 != "\n" })))
    #expect(try await PrepareFixtures.prepare(sandbox, preparation)["docker"]?.state == .fixed)
    #expect(sandbox.read("var/stub/rpm/docker-ce") == "18.09.1-3.el7\n")
    let enabled = try await sandbox.run("cat /etc/yum.repos.d/*.repo").standardOutput
    for path in ["/os/", "/updates/", "/extras/", "/stable/", "file:///\(Self.dockerKey)"] {
      #expect(enabled.contains(path))
    }
    for text in ["centos.org", "gpgcheck=0", "gpgkey=http"] { #expect(!enabled.contains(text)) }
    #expect(sandbox.read(Self.dockerKey) != nil)
  }

  @Test func yumRepositoriesAreNotReportedAsNeedingFixWhenAllPackagesAreInstalled() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    _ = try await PrepareFixtures.prepare(sandbox, Self.preparation(""))
    try sandbox.write("etc/yum.repos.d/CentOS-Base.repo", Self.base)
    let facts = try await PrepareFixtures.facts(sandbox, Self.preparation(""))
    #expect(facts.prerequisites.filter(\.needsFix) == [])
  }

  /// DC/OS 1.11.2 rejects Docker 19.03, and Docker's el8 repository has no older version.
  @Test(arguments: [
    ("dcos: {version: 2.2.1}", "/centos/8/", "19.03.15"),
    ("dcos: {version: 1.11.2}", "/centos/7/", "18.09.9"),
    ("dcos: {version: 2.2.1}\npackages: {docker: {version: 18.09.9}}", "/centos/7/", "18.09.9"),
    ("dcos: {version: 2.2.1}\npackages: {docker: {version: 20.10.24}}", "/centos/8/", "20.10.24"),
  ])
  func prepareOnRocky8UsesDockerRepositoryThatContainsRequiredVersion(
    _ file: String, _ path: String, _ version: String
  )
    async throws
  {
    let sandbox = try Self.sandbox("rocky", "8.10")
    #expect(
      try await PrepareFixtures.prepare(sandbox, Self.preparation(file))["docker"]?.state == .fixed)
    let repository = try #require(sandbox.read("etc/yum.repos.d/docker-ce.repo"))
    #expect(repository.contains(path) && repository.contains("module_hotfixes=1"))
    #expect(sandbox.read("var/stub/rpm/docker-ce")?.hasPrefix(version) == true)
  }

  @Test func prepareOnRocky8AcceptsInstalledDocker1809WhenNoVersionIsPinned() async throws {
    let sandbox = try Self.sandbox("rocky", "8.10")
    for name in ["docker-ce", "docker-ce-cli"] { try sandbox.package(name, "18.09.9-3.el7") }
    let facts = try await PrepareFixtures.facts(sandbox, Self.preparation("dcos: {version: 2.2.1}"))
    #expect(facts.prerequisites.first { $0.item == "docker" }?.state == .satisfied)
  }

  @Test func prepareKeepsExistingDockerRepositoryFile() async throws {
    let sandbox = try Self.sandbox("centos", "7")
    let own = "[docker-ce-stable]\nbaseurl=http://mirror.example.com/docker/\n"
    try sandbox.write("etc/yum.repos.d/docker-ce.repo", own)
    _ = try await PrepareFixtures.prepare(sandbox, Self.preparation(""))
    #expect(sandbox.read("etc/yum.repos.d/docker-ce.repo") == own)
  }

  /// cloud-init 19.4 rewrites the locale setting on every first boot.
  @Test func localeCheckAcceptsBothSpellingsOfUTF8() async throws {
    let sandbox = try PrepareFixtures.sandbox()
    try sandbox.write("etc/locale.conf", "LANG=en_US.UTF-8\n")
    try sandbox.write("etc/environment", "LANG=\"en_US.UTF-8\"\nLC_ALL=en_US.utf8\n")
    // The check that the locale works is disabled because the sandbox may not have that locale.
    let request = FactsRequest(
      role: .master, preparation: PrepareFixtures.preparation(), time: TimeSettings(servers: []))
    let script = request.script.replacing("! locale_works", with: "false")
    let facts = try FactsReport(await sandbox.run(script), on: PrepareFixtures.node)
    #expect(facts.prerequisites.first { $0.item == "locale" }?.state == .satisfied)
  }
}
