import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeWorkflows
@testable import ForgeWorld

/// A simulated cluster with the cluster file, inputs and keys that a workstation keeps.
struct Bench {
  let cluster: SimulatedCluster
  let ring: KeyRing
  var spec: ClusterSpec
  var usesLayer = true
  var isFromFile = false
  var image: SHA256Sum?
  /// The size of the DC/OS installer, in bytes.
  var installerSize: Int64?
  /// A line to append to DC/OS's `config.yaml`.
  var parameter: String?
  var siteFiles: [String: String] = [:]
  var missing: [InputFile: MissingFile] = [:]

  init(seed: UInt64, spec: ClusterSpec = Samples.spec, faults: FaultPlan = .none) {
    cluster = SimulatedCluster(seed: seed, faults: faults, cache: Simulated.outputs)
    self.spec = spec
    ring = KeyRing(Samples.wanted(spec).keys)
  }

  /// Creates a bench for an existing cluster, with the SSH keys of the first generation.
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
    wanted.isFromFile = isFromFile
    for (file, reason) in missing { wanted.setMissing(file, reason) }
    return wanted
  }

  var volumes: [String] { cluster.state.pools.values.flatMap { $0.volumes.keys }.sorted() }

  @discardableResult
  func up(until stage: Stage = .health, yes: Bool = false) throws -> RunReport {
    try Simulated.up(
      on: cluster, wanted: wanted, Request(usesPreparedLayer: usesLayer), until: stage,
      delegate: UnattendedDelegate(yes: yes, ring: ring)
    ).report
  }

  func plan(_ request: Request = Request()) throws -> Plan {
    let wanted = wanted
    return try Simulation.run(on: cluster) { cluster in
      try await Workflow(request, wanted, context: cluster.context(of: wanted.spec)).plan()
    }.value
  }

  /// Runs `wipe` on the named nodes, or on all nodes if `names` is empty.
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
        delegate: UnattendedDelegate(ring: ring))
    }.value
  }

  /// Runs the equivalent of `dcosforge wipe --undo --yes`.
  @discardableResult
  func undoWipe(_ names: [String], killAtChanges: Int? = nil) throws -> RunReport {
    let wanted = wanted
    let ring = ring
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { cluster in
      try await Workflow(
        Request(.undoWipe(names.map(Samples.name))), wanted,
        context: cluster.context(of: wanted.spec)
      ).run(delegate: UnattendedDelegate(ring: ring))
    }.value
  }

  /// Runs `stop`, `start` or `restart` on the named nodes, or on all nodes if `names` is empty.
  @discardableResult
  func power(
    _ action: PowerAction, _ names: [String] = [], force: Bool = false,
    killAtChanges: Int? = nil
  ) throws -> RunReport {
    let keys = wanted.keys
    let spec = spec
    let nodes = spec.nodes.filter { names.isEmpty || names.contains($0.name.description) }
    return try Simulation.run(on: cluster, killAtChanges: killAtChanges) { cluster in
      try await Workflow(
        action, nodes, of: spec, keys: keys, context: cluster.context(of: spec),
        force: force
      ).run()
    }.value
  }

  func waitOutStartupGracePeriod() throws {
    _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(600)) }
  }

  /// Returns the objects on which the hypervisor has performed `verb`, without the cluster's name.
  func objects(of verb: String) -> [String] {
    cluster.state.trace.compactMap {
      guard case .hypervisor(verb, let object) = $0.kind else { return nil }
      return String(object.trimmingPrefix(spec.name + "-"))
    }
  }

  /// Leaves the state of a wipe killed right after it marked the VM and advanced the generation.
  func commitWipe(_ name: NodeName) {
    cluster.recordWipe(of: [name])
    ring.renew([name: 1])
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
        domain.record.metadata?.recordWipe()
        world.domains[domain.record.uuid] = domain
      }
    }
  }
}
