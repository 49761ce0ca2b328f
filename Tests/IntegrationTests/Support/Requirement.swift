import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestHosts

/// A trait that skips a test unless a program or privilege is available. Tests must declare
/// whatever they need beyond the build's libraries and Debian's essential packages. With
/// `DCOSFORGE_TEST_NO_SKIP=1`, a missing program fails the test instead. A missing privilege still
/// skips the test, because a privilege cannot be installed.
struct Requirement: SuiteTrait, TestTrait {
  private struct Probe {
    let name: String
    let isProgram: Bool
    let succeeds: Task<Bool, Never>
  }

  private struct Missing: Error, CustomStringConvertible {
    let description: String
  }

  static let curl = program("curl")
  static let ip = program("ip", from: "iproute2")
  static let openssl = program("openssl")
  static let ps = program("ps", from: "procps")
  static let python = program("python3", probe: "python3 -c 'import http.server'")
  static let pythonJSONSchema = program(
    "python3-jsonschema", probe: "python3 -c 'import jsonschema'")
  static let pythonYAML = program("python3-yaml", probe: "python3 -c 'import yaml'")
  static let ssh = program("ssh", from: "openssh-client", probe: "test -x /usr/bin/ssh")
  /// sshd, and the SSH client on which its package depends.
  static let sshd = all([
    program("sshd", from: "openssh-server", probe: "test -x /usr/sbin/sshd"), ssh,
  ])
  static let xorriso = program("xorriso")
  static let xz = program("xz", from: "xz-utils")

  static let root = privilege("root", probe: "[ $(id -u) = 0 ]")
  static let sudo = privilege(
    "root or passwordless sudo", probe: "[ $(id -u) = 0 ] || sudo -n true")
  /// Permission to create namespaces, which root has outside containers, and users on most
  /// desktops.
  static let namespaces = privilege(
    "permission to create namespaces",
    probe: "unshare \(NodeSandbox.namespaces.joined(separator: " ")) --mount-proc true")

  /// The requirements for writing to the state directory in a namespace without a network. In an
  /// ordinary user's namespace `/` belongs to `nobody`, so no directory below it counts as private.
  static let isolatedState = all([root, namespaces])

  /// The requirements of a ``NodeSandbox``.
  static let sandbox = all([namespaces, ip, curl, python, program("ping", from: "iputils-ping")])
  /// The requirements of a ``NetworkNamespace``.
  static let virtualNetwork = all([
    root, ip, program("iptables"),
    privilege("veth interfaces", probe: "unshare --net ip link add dcf0 type veth peer name dcf1"),
  ])
  static let ipset = program("ipset")

  private let probes: [Probe]

  var isRecursive: Bool { true }

  func prepare(for test: Test) async throws {
    guard let reason = try await reasonToSkip() else { return }
    try await ConditionTrait.disabled("skipped: \(reason)").prepare(for: test)
  }

  private func reasonToSkip() async throws -> Comment? {
    var failed: [Probe] = []
    for probe in probes where await !probe.succeeds.value { failed.append(probe) }
    guard !failed.isEmpty else { return nil }
    let reason = "needs " + failed.map(\.name).joined(separator: ", ")
    let isStrict = ProcessInfo.processInfo.environment["DCOSFORGE_TEST_NO_SKIP"] == "1"
    if isStrict, failed.contains(where: \.isProgram) { throw Missing(description: reason) }
    return Comment(rawValue: reason)
  }

  fileprivate static func all(_ parts: [Self]) -> Self { Self(probes: parts.flatMap(\.probes)) }

  private static func program(_ name: String, from package: String? = nil, probe: String? = nil)
    -> Self
  {
    let text = "\(name) (apt-get install \(package ?? name))"
    return Self(probes: [
      Probe(name: text, isProgram: true, succeeds: run(probe ?? "command -v \(name)"))
    ])
  }

  private static func privilege(_ name: String, probe: String) -> Self {
    Self(probes: [Probe(name: name, isProgram: false, succeeds: run(probe))])
  }

  private static func run(_ line: String) -> Task<Bool, Never> {
    let words = ["/bin/sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; " + line]
    return Task.detached { (try? await LocalProgram.run(words))?.succeeded == true }
  }
}

extension Trait where Self == Requirement {
  static func needs(_ requirements: Requirement...) -> Self { Requirement.all(requirements) }
}
