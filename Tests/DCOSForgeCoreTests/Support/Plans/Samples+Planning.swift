@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestSamples

extension Samples {
  /// Returns the names of the system disk, seed image and console log of the first generation.
  static func volumes(_ node: String) -> [String] {
    ClusterIdentity(spec).volumes(of: name(node), generation: 1).all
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
        content: .bytes([4, 5]), sum: SHA256Sum(hashing: [4, 5])),
      genconf: GenconfFiles(
        config: Array("cluster_name: x\nmaster_list: [\(masters)]\n".utf8),
        ipDetect: "#!/bin/sh\n"))
  }

  static func empty(on count: Int) -> ObservedCluster {
    let pairs = spec(on: count).hypervisors.map { ($0.name, empty.only) }
    return ObservedCluster(hypervisors: Dictionary(uniqueKeysWithValues: pairs))
  }

  static let empty = ObservedCluster(hypervisors: [
    "": ObservedHypervisor(host: host, networks: [], pools: [], poolContents: nil, domains: [])
  ])

  /// Returns an installed, running cluster. A node for which `facts` returns nil is up to date.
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
      if node.role.isAgent { observed.checkpointedVolumes[node.name] = [] }
      var domain = blueprint.domain(node, on: HypervisorSpec(), usesKVM: true)
      domain.metadata.reset()
      var record = DomainRecord(
        name: domain.name, uuid: domain.uuid, state: .running, metadata: domain.metadata)
      let pool = observed.only.poolContents?.path ?? ""
      record.disks = [.init("\(pool)/\(domain.diskVolume)", target: "vda")]
      observed.only.domains.append(record)
      observed.only.poolContents?.volumes +=
        [domain.diskVolume] + domain.dataVolumes.map(\.volume.name)
      observed.nodes[node.name] =
        facts(node) ?? .facts(goodFacts(node, generated: blueprint.generation.inputs))
    }
    return observed
  }
}

extension Plan {
  /// The DC/OS versions from which the plan upgrades.
  var releases: [DCOSVersion] {
    for case .generate(_, _, let versions) in steps.map(\.action) { return versions }
    return []
  }

  var interruptedAgents: Set<IPv4Address> {
    for case .upgradeGate(_, let excused) in steps.map(\.action) { return excused }
    return []
  }
}

extension WantedCluster {
  /// Returns a copy with `line` appended to DC/OS's `config.yaml`.
  func adding(_ line: String) -> WantedCluster {
    var changed = self
    changed.genconf = genconf.with(config: genconf.config + Array("\(line)\n".utf8))
    return changed
  }
}

extension ClusterIdentity {
  func domainUUID(_ node: NodeName) -> String { domainUUID(node, generation: 1) }
  func domainUUID(_ node: NodeSpec) -> String { domainUUID(node.name) }
}

extension ObservedCluster {
  /// The hypervisor of a single-hypervisor cluster.
  var only: ObservedHypervisor {
    get { Samples.must(hypervisors[""]) }
    set { hypervisors[""] = newValue }
  }

  /// Returns a copy in which the VM metadata of the given nodes records an unfinished wipe.
  func recordingWipe(of nodes: [NodeName]) -> ObservedCluster {
    var observed = self
    for (index, record) in only.domains.enumerated()
    where record.metadata.map({ nodes.contains($0.node) }) == true {
      observed.only.domains[index].metadata?.recordWipe()
    }
    return observed
  }
}

extension Planner {
  /// Creates a planner for an `up` that finishes the recorded wipe of these nodes.
  init(
    _ wanted: WantedCluster, observed: ObservedCluster, wiped nodes: [NodeName],
    rejoins: Bool = true, force: Bool = false, drains: Bool = false, acceptsRisk: Bool = false,
    usesPreparedLayer: Bool = true
  ) {
    let request = Request(
      rejoins ? .up() : .up(.machines(of: nodes)), force: force, drains: drains,
      acceptsRisk: acceptsRisk, usesPreparedLayer: usesPreparedLayer)
    var replacement = Replacement(for: request)
    replacement.nodes = Set(nodes)
    replacement.committed = Set(nodes)
    self.init(wanted, observed: observed, request, replacement)
  }
}

extension Samples {
  static func plan(_ action: Request.Action, on observed: ObservedCluster = complete()) -> Plan {
    Planner(wanted(), observed: observed, Request(action)).plan()
  }
}
