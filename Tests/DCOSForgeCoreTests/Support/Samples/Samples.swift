import ForgeConfiguration
import FoundationEssentials

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeSimulation
@testable import ForgeState

/// The seed's cluster and worlds around it, for tests.
enum Samples {
  /// A value that the test itself wrote; without it there is no test.
  static func must<Value>(_ value: Value?) -> Value {
    guard let value else { preconditionFailure("a sample is malformed") }
    return value
  }

  static let sum = must(SHA256Sum(String(repeating: "ab", count: 32)))

  static func address(_ text: String) -> IPv4Address { must(IPv4Address(text)) }
  static func name(_ text: String) -> NodeName { must(NodeName(text)) }

  /// Disk, seed image and console log of a node's first machine in ``spec``.
  static func volumes(_ node: String) -> [String] {
    ClusterIdentity(spec).volumes(of: name(node), generation: 1).all
  }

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

  /// A cluster of `boot`, `m1`, `a1`, `p1` and so on.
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

  /// A cluster of so many nodes: a bootstrap node, masters and agents.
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

  static func wanted(_ spec: ClusterSpec = spec) -> WantedCluster {
    var hosts: [NodeName: ClusterKeys.Host] = [:]
    for (index, node) in spec.nodes.enumerated() {
      hosts[node.name] = .init(
        key: .init(
          privateText: "private \(node.name)", publicLine: publicLine(index),
          publicBytes: [UInt8](repeating: UInt8(truncatingIfNeeded: index), count: 32)),
        generation: 1)
    }
    let masters = spec.nodes(.master).map(\.address.description).joined(separator: ", ")
    return WantedCluster(
      spec: spec, keys: ClusterKeys(userPublicLine: "ssh-ed25519 user", hosts: hosts),
      image: LocalArtifact(content: .bytes([1, 2, 3]), sum: sum),
      installer: LocalArtifact(
        content: .bytes([4, 5]), sum: SimulatedCluster.checksum(of: .bytes([4, 5]))),
      genconf: GenconfFiles(
        config: Array("cluster_name: x\nmaster_list: [\(masters)]\n".utf8),
        ipDetect: "#!/bin/sh\n"))
  }

  /// The line of a public key whose 32 bytes are all the same.
  static func publicLine(_ byte: Int) -> String {
    let blob =
      Array("\0\0\0\u{0B}ssh-ed25519\0\0\0 ".utf8)
      + [UInt8](repeating: UInt8(truncatingIfNeeded: byte), count: 32)
    return "ssh-ed25519 \(Data(blob).base64EncodedString()) sample"
  }

  /// The seed's cluster on so many hypervisors, `hv1` and so on, on one bridge.
  static func spec(on count: Int) -> ClusterSpec {
    var spec = spec
    spec.spread(over: count)
    return spec
  }

  /// So many hypervisors without anything.
  static func empty(on count: Int) -> ObservedCluster {
    let pairs = spec(on: count).hypervisors.map { ($0.name, empty.only) }
    return ObservedCluster(hypervisors: Dictionary(uniqueKeysWithValues: pairs))
  }

  static let host = HostFacts(
    name: "kvm01", version: "QEMU 7.2", processors: 8, freeMemory: .gibibytes(128), offersKVM: true)

  /// A hypervisor without anything.
  static let empty = ObservedCluster(hypervisors: [
    "": ObservedHypervisor(host: host, networks: [], pools: [], poolContents: nil, domains: [])
  ])

  /// A hypervisor on which everything runs as wanted, and nodes with these facts.
  static func complete(
    _ wanted: WantedCluster = wanted(), facts: (NodeSpec) -> ObservedCluster.Node? = { _ in nil }
  ) -> ObservedCluster {
    let blueprint = Blueprint(wanted)
    var observed = empty
    if let network = blueprint.network {
      observed.only.networks = [
        NetworkRecord(
          name: network.name, uuid: network.uuid, isActive: true, cidr: network.cidr,
          hosts: network.hosts)
      ]
    }
    observed.only.pools = [
      PoolRecord(
        name: blueprint.identity.pool(on: HypervisorSpec()).name,
        uuid: blueprint.identity.pool(on: HypervisorSpec()).uuid, isActive: true)
    ]
    observed.only.poolContents = PoolContents(
      path: blueprint.identity.pool(on: HypervisorSpec()).path, available: .gibibytes(500),
      volumes: [blueprint.baseVolume.name])
    for node in wanted.spec.nodes {
      var domain = blueprint.domain(node, on: HypervisorSpec(), usesKVM: true)
      domain.mark.hasAnswered = true
      domain.mark.awaitsProof = false
      domain.mark.pending = []
      var record = DomainRecord(
        name: domain.name, uuid: domain.uuid, state: .running, mark: domain.mark)
      record.diskPath = observed.only.poolContents.map { "\($0.path)/\(domain.diskVolume)" }
      observed.only.domains.append(record)
      observed.only.poolContents?.volumes +=
        [domain.diskVolume] + domain.dataVolumes.map(\.volume.name)
      observed.nodes[node.name] =
        facts(node) ?? .facts(goodFacts(node, generated: blueprint.generation.inputs))
    }
    return observed
  }

  static func goodFacts(_ node: NodeSpec, generated: String) -> FactsReport {
    FactsReport(
      hostname: node.name.description,
      prerequisites: [PrerequisiteRecord(item: "docker", state: .satisfied)],
      clock: ClockRecord(isSynchronised: true, errorMilliseconds: 1, source: "chronyd"),
      isTimeSet: true, dcos: node.role == .bootstrap ? .absent : .installed(node.role),
      installedFrom: node.role == .bootstrap ? nil : generated,
      generated: node.role == .bootstrap ? generated : nil,
      served: node.role == .bootstrap ? sum : nil)
  }
}

extension WantedCluster {
  /// With one more line in DC/OS's configuration.
  func adding(_ line: String) -> WantedCluster {
    var changed = self
    changed.genconf = genconf.with(config: genconf.config + Array("\(line)\n".utf8))
    return changed
  }
}

extension ClusterIdentity {
  /// The UUID of a node's first domain.
  func domainUUID(_ node: NodeName) -> String { domainUUID(node, generation: 1) }
  /// The UUID of a node's first domain.
  func domainUUID(_ node: NodeSpec) -> String { domainUUID(node.name) }
}

extension ObservedCluster {
  /// The hypervisor of a cluster that has one.
  var only: ObservedHypervisor {
    get { Samples.must(hypervisors[""]) }
    set { hypervisors[""] = newValue }
  }
}

extension ClusterSpec {
  /// Gives the cluster so many hypervisors.
  mutating func spread(over count: Int) {
    guard count > 1 else { return }
    hypervisors = (1...count).map { number in
      var hypervisor = HypervisorSpec()
      (hypervisor.name, hypervisor.uri) = ("hv\(number)", "qemu+ssh://hv\(number)/system")
      return hypervisor
    }
    network.mode = .bridge
    network.name = "br0"
  }
}

extension Samples {
  /// What `init` writes without options.
  static let starter = must(try? Starter()).text

  /// A script of the operator on the first master.
  static func script(_ content: String, of spec: ClusterSpec = spec, certificates: String = "")
    -> OperatorScript
  {
    var preparation = Preparation(
      role: .master, version: spec.dcos.version, packages: spec.packages)
    (preparation.proxy, preparation.certificates) = (spec.nodeProxy, certificates)
    return OperatorScript(
      ScriptSpec(file: "/site/a.sh", phase: .afterInstall), content: content, on: spec.nodes[1],
      of: spec, preparation: preparation)
  }
}
