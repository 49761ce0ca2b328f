import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests that paste advised commands into a real shell, whose programs only print their arguments.
@Suite(.limited(.io)) struct AdvisedCommandTests {
  private static let names = [
    "a b", "$(touch x)", "`touch x`", "it's", "\"; touch x; \"", "lxb00[1-3]", "*", "~", "=ls", "",
    "a\\", "#", "x; or y", "dcosforge up", "Umsätze März", "{a,b}", "!!",
  ]
  private static let remote = "qemu+ssh://op@hv2:2222/system?keyfile=/k%20y&no_tty=1"

  /// `ssh` joins its arguments for a remote shell, and `dcosforge exec` does so with a single one.
  private static let programs = #"""
    show() { printf '%s\0' "$@"; }
    sudo() { show sudo; "$@"; }
    sh() { eval "$2"; }
    ssh() { while [ "$1" != op@hv2 ]; do shift; done; shift; show ssh; eval "$*"; }
    dcosforge() {
      [ "$1" = exec ] || { show dcosforge "$@"; return; }
      while [ "$1" != -- ]; do show "$1"; shift; done
      shift
      if [ $# = 1 ]; then eval "$1"; else "$@"; fi
    }
    command_not_found_handle() { show "$@"; }
    PATH=/nowhere

    """#

  private func pasted(_ commands: [AdvisedCommand], isRoot: Bool = false) async throws -> [String] {
    var spec = Samples.spec
    spec.ssh.user = isRoot ? "root" : "centos"
    var options = AdvisedOptions([["wipe"]: [["-c", "my $file"]]]) { [spec] in spec }
    options.isRoot = isRoot
    let lines = AdvisedOptions.$current.withValue(options) { commands.map(\.description) }
    let scratch = try Scratch()
    let result = try await LocalProgram.run(
      ["/bin/bash"], input: Self.programs + lines.joined(separator: "\n"), directory: scratch.path)
    #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path) == [])
    #expect(result.standardError == "")
    return result.standardOutput.split(separator: "\0", omittingEmptySubsequences: false)
      .dropLast().map(String.init)
  }

  @Test(arguments: [true, false]) func eachRunnerDeliversAnyNameUnchanged(isRoot: Bool) async throws
  {
    let sudo = isRoot ? [] : ["sudo"]
    let node = Samples.name("lxb001")
    let exec = ["exec", "--node", "lxb001"]
    let cases = Self.names.flatMap { name -> [(AdvisedCommand, [String])] in
      var two = AdvisedCommand.exec(["one", name], on: node)
      two.steps.append(["two", name])
      return [
        (.dcosforge(["wipe", name]), ["dcosforge", "wipe", "-c", "my $file", name]),
        (.local(["one", name], asRoot: true), sudo + ["one", name]),
        (.exec(["one", name], on: node), exec + sudo + ["one", name]),
        (two, exec + sudo + ["one", name, "two", name]),
        (.virsh(["start", name], uri: Self.remote), ["virsh", "-c", Self.remote, "start", name]),
        (.onHypervisor(["one", name], uri: "qemu:///system"), sudo + ["one", name]),
        (
          .onHypervisor(["one", name], ["two"], uri: Self.remote),
          ["ssh", "sudo", "one", name, "sudo", "two"]
        ),
      ]
    }
    #expect(try await pasted(cases.map(\.0), isRoot: isRoot) == cases.flatMap(\.1))
  }

  @Test func everyKnownFaultSendsItsCommandsToTheHostThatFailed() async throws {
    let domain = "$(touch x) it's"
    let commands = KnownFaults.all.flatMap { known in
      let fault = known.addressed(to: Samples.spec.nodes[1], domain: domain, uri: Self.remote)
      return (fault.next.map(\.command) + [fault.command]).compactMap(\.self)
    }.filter(\.isForHypervisor)
    #expect(commands.count > 40 && commands.contains { $0.steps[0].contains(domain) })
    let expected = commands.flatMap { command -> [String] in
      let words = command.steps[0]
      if command.runner == .libvirt { return ["virsh", "-c", Self.remote] + words }
      return ["ssh"] + (command.needsRoot ? ["sudo"] : [])
        + (words[0] == "sh" ? ["usermod", "-aG", "libvirt", ""] : words)
    }
    let runnable = commands.map { command in
      var command = command
      // A path would run the real program.
      if command.steps[0][0].hasPrefix("/") { command.steps[0].insert("show", at: 0) }
      return command
    }
    #expect(try await pasted(runnable) == expected)
  }

  @Test func aCommandWithoutAHypervisorGoesToTheOnlyOneAndNeverGuessesAmongSeveral() {
    func line(_ spec: ClusterSpec) -> String {
      AdvisedOptions.$current.withValue(AdvisedOptions { spec }) {
        "\(AdvisedCommand.virsh("uri")); \(AdvisedCommand.onHypervisor("id", asRoot: false))"
      }
    }
    var one = Samples.spec
    one.hypervisors[0].uri = "qemu+tls://hv1/system"
    #expect(line(one) == "virsh -c qemu+tls://hv1/system uri; ssh hv1 id")
    #expect(line(Samples.spec(on: 3)) == "virsh -c URI uri; ssh HOST id")
  }

  /// Such a text would lack the user's options or the hypervisor, and could hold an unquoted name.
  @Test func noMessageBuildsACommandFromText() throws {
    let programs =
      "dcosforge [a-z-]+|virsh|qemu-img|ssh|sudo|chmod|ip|apt-get|systemctl|docker|dcos"
    let interpolating = try SourceText.matches(
      of: "(`(?:\(programs)) [^`\"\\n]*§[^`\"\\n]*`)", in: "DCOSForgeCore/")
    #expect(interpolating == [])
    for folder in ["Pure/Planning", "Pure/Health", "Operations/Steps", "Operations/Workflows"] {
      #expect(try SourceText.matches(of: "(`(?:dcosforge|virsh) [^`]*`)", in: folder) == [])
    }
  }

  @Test func anImportedClusterIsAdvisedNoCommandThatNeedsAVM() {
    var spec = Samples.spec
    spec.imported = ImportedSpec(clusterID: "c")
    spec.nodes[1].existing = ExistingMachine(hostKey: [])
    let next = AdvisedOptions.$current.withValue(AdvisedOptions { [spec] in spec }) {
      KnownFaults.all.flatMap(\.next.possible)
    }
    let refused = /^(virsh|dcosforge (wipe|stop|start|restart|console|snapshot|disks))\b/
    #expect(next.filter { $0.line.contains(refused) } == [])
    #expect(
      next.contains { $0.action == .external(.reimageMachine) && !$0.text.contains("--identity") })
  }

  @Test(arguments: [
    ("ID=debian", "apt-get install openssh-client"), ("ID=fedora", "dnf install openssh-clients"),
    ("ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\"", "dnf install openssh-clients"),
    ("ID=opensuse-leap\nID_LIKE=\"suse opensuse\"", "zypper install openssh-clients"),
    ("ID=arch", "pacman -S openssh"), ("", "apt-get install openssh-client"),
  ])
  func aMissingProgramIsInstalledWithTheHostsPackageManager(release: String, line: String) throws {
    let scratch = try Scratch()
    try FileManager.default.createDirectory(
      atPath: scratch.file("etc"), withIntermediateDirectories: true)
    try release.write(toFile: scratch.file("etc/os-release"), atomically: true, encoding: .utf8)
    var options = AdvisedOptions()
    options.packageManager = Workstation.packageManager(below: scratch.path)
    #expect(AdvisedOptions.$current.withValue(options) { Remedy.install(.ssh).line } == line)
  }
}
