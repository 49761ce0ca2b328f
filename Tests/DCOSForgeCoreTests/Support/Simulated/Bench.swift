import Testing

@testable import DCOSForgeCore
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSimulation
@testable import ForgeSupport
@testable import ForgeTestPlans
@testable import ForgeTestSamples

/// The keys of a cluster as the state folder keeps them: a wipe counts a node's generation up for
/// good.
final class KeyRing: Sendable {
  private let keys: Locked<ClusterKeys>
  private let earlier = Locked<[NodeName: [ClusterKeys.Host]]>([:])

  init(_ keys: ClusterKeys) { self.keys = Locked(keys) }

  var all: ClusterKeys { keys.withLock { $0 } }

  func renew(_ standing: [NodeName: Int]) -> ClusterKeys {
    keys.withLock { keys in
      for (node, generation) in standing {
        guard let host = keys.hosts[node] else { continue }
        earlier.withLock { $0[node, default: []].append(host) }
        let next = max(host.generation, generation) + 1
        let byte = Int(host.key.publicBytes[0]) + 100
        keys.hosts[node] = .init(
          key: .init(
            privateText: "private \(node) \(next)", publicLine: Samples.publicLine(byte),
            publicBytes: [UInt8](repeating: UInt8(truncatingIfNeeded: byte), count: 32)),
          generation: next)
      }
      return keys
    }
  }

  func restore(_ generations: [NodeName: Int]) -> ClusterKeys {
    keys.withLock { keys in
      for (node, generation) in generations {
        let host = earlier.withLock { $0[node]?.last { $0.generation == generation } }
        keys.hosts[node] = host ?? keys.hosts[node]
      }
      return keys
    }
  }
}

/// A simulated cluster with what an operator keeps of it between runs.
struct Bench {
  let cluster: SimulatedCluster
  let ring: KeyRing
  var spec: ClusterSpec
  var usesLayer = true
  var image: SHA256Sum?
  /// In bytes.
  var installerSize: Int64?
  /// A further line of DC/OS's configuration.
  var parameter: String?
  var siteFiles: [String: String] = [:]
  var missing: [InputFile: MissingFile] = [:]

  init(seed: UInt64, spec: ClusterSpec = Samples.spec, faults: FaultPlan = .none) {
    cluster = SimulatedCluster(seed: seed, faults: faults, cache: Simulated.outputs)
    self.spec = spec
    ring = KeyRing(Samples.wanted(spec).keys)
  }

  /// The same cluster, seen by an operator whose keys are those of the beginning.
  init(_ cluster: SimulatedCluster, spec: ClusterSpec) {
    self.cluster = cluster
    self.spec = spec
    ring = KeyRing(Samples.wanted(spec).keys)
  }

  var wanted: WantedCluster {
    var wanted = Samples.wanted(spec)
    for (name, host) in ring.all.hosts { wanted.keys.hosts[name] = host }
    if let image { wanted.image.sum = image }
    if let installerSize { wanted = wanted.withInstaller(size: installerSize) }
    if let parameter { wanted = wanted.adding(parameter) }
    wanted.siteFiles = siteFiles
    for (file, reason) in missing { wanted.setMissing(file, reason) }
    return wanted
  }

  /// The volumes of all pools, sorted.
  var volumes: [String] { cluster.state.pools.values.flatMap { $0.volumes.keys }.sorted() }

  @discardableResult
  func up(until stage: Stage = .health, yes: Bool = false) throws -> RunReport {
    try Simulated.up(
      on: cluster, wanted: wanted, Request(usesPreparedLayer: usesLayer), until: stage,
      delegate: Unattended(yes: yes, ring: ring)
    ).report
  }

  /// What `up`, or another request, would do.
  func plan(_ request: Request = Request()) throws -> Plan {
    let wanted = wanted
    return try Simulation.run(on: cluster) { cluster in
      try await Workflow(request, wanted, context: cluster.context(of: wanted.spec)).plan()
    }.value
  }

  /// Previews and runs a wipe as the command does.
  func wipe(
    _ names: [String], rejoins: Bool = false, force: Bool = false, killAtChanges: Int? = nil
  ) throws -> RunReport {
    let wanted = wanted
    let ring = ring
    let spec = spec
    let nodes = spec.nodes.filter { names.isEmpty || names.contains($0.name.description) }
    let extent: RunExtent = rejoins ? .cluster(until: .health) : .machines(of: nodes.map(\.name))
    let request = Request(
      .wipe(nodes.map(\.name), extent), force: force, usesPreparedLayer: usesLayer)
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { cluster in
      try await Workflow(request, wanted, context: cluster.context(of: spec)).run(
        delegate: Unattended(ring: ring))
    }.value
  }

  /// `wipe --undo --yes`.
  @discardableResult
  func undoWipe(_ names: [String], killAtChanges: Int? = nil) throws -> RunReport {
    let wanted = wanted
    let ring = ring
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { cluster in
      try await Workflow(
        Request(.undoWipe(names.map(Samples.name))), wanted,
        context: cluster.context(of: wanted.spec)
      ).undoWipe(delegate: Unattended(ring: ring))
    }.value
  }

  /// `stop`, `start` or `restart` of these nodes, or of all.
  @discardableResult
  func power(
    _ action: PowerAction, _ names: [String] = [], drain: Bool = false, force: Bool = false,
    killAtChanges: Int? = nil
  ) throws -> RunReport {
    let keys = wanted.keys
    let spec = spec
    let nodes = spec.nodes.filter { names.isEmpty || names.contains($0.name.description) }
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { cluster in
      try await Workflow(
        action, nodes, of: spec, keys: keys, context: cluster.context(of: spec), drain: drain,
        force: force
      ).run()
    }.value
  }

  /// Afterwards, a failed check no longer passes for a service that is starting.
  func outwaitStartup() throws {
    _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(600)) }
  }

  /// The objects of a verb of the hypervisor so far, without the cluster's name.
  func objects(of verb: String) -> [String] {
    cluster.state.trace.compactMap {
      guard case .hypervisor(verb, let object) = $0.kind else { return nil }
      return String(object.trimmingPrefix(spec.name + "-"))
    }
  }

  /// What a wipe that was killed right after its commit point leaves.
  func commitWipe(_ name: NodeName) {
    cluster.recordWipe(of: [name])
    _ = ring.renew([name: 1])
  }

  /// Changes a node's domain as an operator would with virsh.
  func changeDomain(_ name: String, _ change: (inout DomainRecord) -> Void) {
    cluster.change { world in
      guard var domain = world.domains.named("\(spec.name)-\(name)") else { return }
      change(&domain.record)
      world.domains[domain.record.uuid] = domain
      world.membershipChanged()
    }
  }

  func destroy(keepingImage: Bool = false) throws {
    let spec = spec
    _ = try Simulation.run(on: cluster) { cluster in
      let context = cluster.context(of: spec)
      try await Destroy(spec, context: context, keepingImage: keepingImage).run()
    }
  }

  func node(_ name: String) throws -> SimulatedNode {
    try #require(cluster.state.node(Samples.name(name)))
  }

  func metadata(_ name: String) throws -> VMMetadata {
    let domains = cluster.state.domainRecords(on: "")
    return try #require(ClusterIdentity(spec).domain(of: Samples.name(name), among: domains))
      .metadata
  }

  func idle(seconds: Int) throws {
    _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(seconds)) }
  }
}

extension WantedCluster {
  /// `size` is in bytes.
  func withInstaller(size: Int64) -> WantedCluster {
    var wanted = self
    let content = ByteSource.file(path: "/dcos_generate_config.sh", size: size)
    wanted.installer = LocalArtifact(content: content, sum: SimulatedCluster.checksum(of: content))
    return wanted
  }
}

extension SimulatedCluster {
  func recordWipe(of nodes: [NodeName]) {
    change { world in
      for var domain in world.domains.values
      where domain.record.metadata.map({ nodes.contains($0.node) }) == true {
        domain.record.metadata?.pending.formUnion([.replacement, .wiping])
        world.domains[domain.record.uuid] = domain
      }
    }
  }
}
