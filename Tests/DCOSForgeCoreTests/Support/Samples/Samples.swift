import ForgeConfiguration
import FoundationEssentials

@testable import ForgeModel
@testable import ForgeNodeProtocol

/// A seven-node sample cluster and variations of it.
enum Samples {
  static func must<Value>(_ value: Value?) -> Value {
    guard let value else { preconditionFailure("a sample is malformed") }
    return value
  }

  static let sum = must(SHA256Sum(String(repeating: "ab", count: 32)))

  static func address(_ text: String) -> IPv4Address { must(IPv4Address(text)) }
  static func name(_ text: String) -> NodeName { must(NodeName(text)) }

  static let spec: ClusterSpec = {
    var nodes = [NodeSpec(name: name("lxcm02"), role: .bootstrap, address: address("10.1.1.8"))]
    for index in 1...3 {
      nodes.append(
        NodeSpec(
          name: name("lxzk0\(index)"), role: .master, address: address("10.1.1.\(48 + index)")))
    }
    for index in 1...3 {
      nodes.append(
        NodeSpec(
          name: name("lxb00\(index)"), role: .agent, address: address("10.1.1.\(12 + index)")))
    }
    return ClusterSpec(
      name: "dcos_gsi",
      network: NetworkSpec(
        name: "dcosforge", cidr: must(IPv4Network("10.1.1.0/24")), gateway: address("10.1.1.1")),
      image: ImageSpec(source: ArtifactSource("/images/node.qcow2")),
      dcos: DCOSSpec(
        version: DCOSVersion(1, 11, 2), installer: ArtifactSource("/dcos_generate_config.sh"),
        genconf: "/genconf"),
      nodes: nodes)
  }()

  /// Returns a cluster whose nodes are named `boot`, `m1`, `a1`, `p1` and so on.
  static func cluster(masters: Int, agents: Int, publicAgents: Int) -> ClusterSpec {
    var nodes = [NodeSpec(name: name("boot"), role: .bootstrap, address: address("10.1.1.8"))]
    for (role, letter, first, count) in [
      (NodeRole.master, "m", 49, masters), (.agent, "a", 13, agents),
      (.publicAgent, "p", 30, publicAgents),
    ] {
      nodes += (0..<count).map {
        NodeSpec(
          name: name("\(letter)\($0 + 1)"), role: role, address: address("10.1.1.\(first + $0)"))
      }
    }
    var spec = spec
    spec.nodes = nodes
    return spec
  }

  /// Returns a cluster of `count` nodes in all, with three masters, or five from 50 nodes up.
  static func cluster(of count: Int) -> ClusterSpec {
    var spec = spec
    let masters = count < 50 ? 3 : 5
    spec.nodes = (0..<count).map { index in
      NodeSpec(
        name: name("n\(index)"),
        role: index == 0 ? .bootstrap : index <= masters ? .master : .agent,
        address: IPv4Address(rawValue: 0x0A01_0108 + UInt32(index)))
    }
    return spec
  }

  /// Returns an OpenSSH public key line for an Ed25519 key whose 32 bytes all equal `byte`.
  static func publicLine(_ byte: Int) -> String {
    let blob =
      Array("\0\0\0\u{0B}ssh-ed25519\0\0\0 ".utf8)
      + [UInt8](repeating: UInt8(truncatingIfNeeded: byte), count: 32)
    return "ssh-ed25519 \(Data(blob).base64EncodedString()) sample"
  }

  static func spec(on count: Int) -> ClusterSpec {
    var spec = spec
    spec.spread(over: count)
    return spec
  }

  static let host = HostFacts(
    name: "kvm01", version: "QEMU 7.2", processors: 8, freeMemory: .gibibytes(128), offersKVM: true)

  static func goodFacts(_ node: NodeSpec, generated: String) -> FactsReport {
    FactsReport(
      hostname: node.name.description,
      prerequisites: [PrerequisiteRecord(item: "docker", state: .satisfied)],
      clock: ClockRecord(isSynchronised: true, errorMilliseconds: 1, source: "chronyd"),
      isTimeSet: true, dcos: node.role == .bootstrap ? .absent : .installed(node.role),
      installedFrom: node.role == .bootstrap ? nil : generated,
      generated: node.role == .bootstrap ? generated : nil,
      served: node.role == .bootstrap ? served : nil)
  }
}

extension ClusterSpec {
  /// Replaces the hypervisors with `hv1`, `hv2` and so on, on one bridged network, if `count > 1`.
  mutating func spread(over count: Int) {
    guard count > 1 else { return }
    hypervisors = (1...count).map { number in
      var hypervisor = HypervisorSpec()
      hypervisor.name = "hv\(number)"
      hypervisor.uri = "qemu+ssh://hv\(number)/system"
      return hypervisor
    }
    network.mode = .bridge
    network.name = "br0"
  }
}

extension Samples {
  /// The cluster file that `init` writes without options.
  static let starter = must(try? Starter()).text

  /// Returns whether `text` is ``starter``, apart from the cluster's ID.
  static func isStarter(_ text: String?) -> Bool {
    guard let id = text?.firstMatch(of: /\nid: (\S+)/)?.1 else { return false }
    var starter = must(try? Starter())
    starter.setID(String(id))
    return text == starter.text
  }

  static func command(_ line: String, id: String = "a", run: Int64 = 1, patience: Int64 = 600)
    -> any NodeTask
  {
    var command = OperatorCommandLine(
      line, as: OperatorProgram(.command, id: id), on: spec.nodes[4], of: spec)
    command.attempt = .init(run: run, patience: patience)
    return command
  }

  /// Returns a user-supplied script that runs on the first master after DC/OS is installed.
  static func script(_ content: String, of spec: ClusterSpec = spec, certificates: String = "")
    -> OperatorScript
  {
    var preparation = Preparation(
      role: .master, version: spec.dcos.version, packages: spec.packages)
    preparation.proxy = spec.nodeProxy
    preparation.certificates = certificates
    return OperatorScript(
      ScriptSpec(file: "/site/a.sh", phase: .afterInstall), content: content, on: spec.nodes[1],
      of: spec, preparation: preparation)
  }
}
