import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that move VMs off a hypervisor with `virsh migrate`, as docs/hosts.md describes.
@Suite(.limited(.cpu)) struct MigrationTests {
  private static let agent = Samples.name("a1")
  private static let identity = ClusterIdentity(Samples.spec)
  private static let volumes = identity.volumes(of: agent, generation: 1)

  /// Returns a cluster with all VMs on hv1 and no pool on hv2. `nodes[2]` is the agent.
  private func running() throws -> Bench {
    var spec = Samples.cluster(masters: 1, agents: 1, publicAgents: 0)
    spec.nodes[2].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))]
    spec.nodes[2].size.dataDisks[0].pool = "ssd"
    spec.spread(over: 2)
    spec.hypervisors[1].isClosed = true
    spec.hypervisors[1].autostart = true
    let foreignPool = InstalledWorlds.Setup(name: "pool on hv1") {
      $0.plantForeign(pool: PoolDefinition(name: "ssd", uuid: "ssd", path: "/ssd"), on: "hv1")
    }
    var bench = try Bench.installed(spec, after: foreignPool)
    bench.spec.hypervisors[1].isClosed = false
    return bench
  }

  private func migrate(_ bench: Bench, _ node: NodeName = agent, isAborted: Bool = false) throws {
    let domain = try #require(bench.cluster.state.domains.named(Self.identity.domainName(node)))
    bench.cluster.change { $0.migrate(domain, to: "hv2", isAborted: isAborted) }
  }

  private func run<Value: Sendable>(
    _ bench: Bench, _ body: @escaping @Sendable (WantedCluster, ForgeContext) async throws -> Value
  ) throws -> Value {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) {
      try await body(wanted, $0.context(of: wanted.spec))
    }.value
  }

  private func deleteKeptDisks(_ bench: Bench) throws {
    try run(bench) {
      try await KeptDisks($0.spec, context: $1).delete(
        nil, keys: $0.keys, delegate: UnattendedDelegate())
    }
  }

  private static func pool(on host: String) -> String {
    SimulatedWorld.key(identity.poolUUID, on: host)
  }

  private func agentVolumes(_ bench: Bench, on host: String) -> [String] {
    bench.cluster.state.pools.values.filter { $0.hypervisor == host }.flatMap(\.volumes.keys)
      .filter { $0.hasPrefix("a1-1-") }.sorted()
  }

  @Test func hypervisorCanBeRemovedFromTheClusterFileOnceAllVMsHaveMigrated() throws {
    var bench = try running()
    for node in bench.spec.nodes { try migrate(bench, node.name) }
    #expect(try bench.plan().keptDisks.map(\.supersededOn) == ["hv2", "hv2", "hv2", "hv2"])
    #expect(try bench.up().status == .success && !bench.plan().hasChanges)
    #expect(bench.cluster.state.domains.values.allSatisfy { $0.record.autostarts })
    #expect(agentVolumes(bench, on: "hv2").contains(Self.volumes.metadataVolume))
    try deleteKeptDisks(bench)
    #expect(agentVolumes(bench, on: "hv1").isEmpty && !hasProbe(bench))
    bench.spec.hypervisors.removeFirst()
    #expect(try !bench.plan().hasChanges && bench.up().status == .success)
    #expect(try bench.node("a1").boots == 1)
  }

  @Test(arguments: TestSize.sample([false, true]))
  func migratedVMCanBeStoppedResizedSnapshottedWipedAndDestroyed(
    keepsCopies: Bool
  ) throws {
    var bench = try running()
    try migrate(bench)
    #expect(try bench.up().status == .success)
    #expect(try bench.power(.stop).status == .success && bench.power(.start).status == .success)
    bench.spec.nodes[2].size.dataDisks[0].size = .gibibytes(2)
    #expect(try bench.up().status == .success)
    _ = try run(bench) { try await Snapshots($0.spec, keys: $0.keys, context: $1).create("a") }
    if !keepsCopies { try deleteKeptDisks(bench) }
    #expect(try bench.up().status == .success && bench.node("a1").disk.hasPrefix("hv2:"))
    #expect(try bench.wipe(["a1"], rejoins: true).status == .success)
    #expect(agentVolumes(bench, on: "hv1").isEmpty && agentVolumes(bench, on: "hv2").isEmpty)
    try bench.destroy()
    #expect(bench.volumes.isEmpty)
  }

  @Test func planRefusesToBootFromDisksLeftBehindByAMigration() throws {
    var bench = try running()
    try migrate(bench)
    try bench.up()
    bench.cluster.powerOff(Self.agent)
    bench.spec.hypervisors.removeLast()
    #expect(
      try bench.plan().refusals.map(\.summary) == ["has only the disks that a migration left"])
    bench.cluster.change {
      $0.pools[Self.pool(on: "hv1")]?.volumes[Self.volumes.metadataVolume] = nil
    }
    #expect(try bench.plan().refusals.isEmpty)
  }

  @Test func deletingLeftoverDisksRemovesTheCopiesFromAnAbortedMigration() throws {
    let bench = try running()
    let before = agentVolumes(bench, on: "hv1")
    try migrate(bench, isAborted: true)
    try deleteKeptDisks(bench)
    #expect(agentVolumes(bench, on: "hv2").isEmpty && agentVolumes(bench, on: "hv1") == before)
    #expect(try !bench.plan().hasChanges)
  }

  /// The migrated VM's disk has modification time 1. A copy with the same time may be the same file
  /// in a shared pool, and a later copy may contain the node's current data.
  @Test(arguments: [1, 2] as [Int64])
  func diskCopyLeftByAMigrationIsNotDeletedUnlessItIsOlderThanTheVMsDisk(
    written: Int64
  ) throws {
    let bench = try running()
    try migrate(bench)
    bench.cluster.powerOff(Self.agent)
    bench.cluster.change {
      $0.pools[Self.pool(on: "hv1")]?.volumes[Self.volumes.disk]?.modified = written
    }
    let error = try #require(throws: ForgeError.self) { try deleteKeptDisks(bench) }
    #expect(error.summary == "uses a volume that would be erased")
  }

  @Test func sharedDiskThatIsBeingWrittenIsNotMistakenForACopyLeftByAMigration() throws {
    let bench = try running()
    try migrate(bench)
    let cluster = bench.cluster
    let kept = try run(bench) { wanted, context in
      let hosts = context.hypervisors
      let identity = ClusterIdentity(wanted.spec)
      var first = await hosts.observed(for: identity, clock: context.clock, seed: 1)
      var source = try #require(try first["hv1"]?.get())
      for index in source.keptDisks.indices { source.keptDisks[index].supersededOn = nil }
      first["hv1"] = .success(source)
      cluster.change { $0.pools[Self.pool(on: "hv1")]?.volumes[Self.volumes.disk]?.modified = 1 }
      return try await hosts.markingStaleCopies(in: first, of: identity)["hv1"]?.get().keptDisks
        ?? []
    }
    #expect(kept.filter { $0.supersededOn == nil }.map(\.purpose) == ["system disk"])
  }

  private func hasProbe(_ bench: Bench) -> Bool {
    bench.cluster.state.pools.values.contains { $0.volumes[Self.identity.probeVolume] != nil }
  }

  @Test(arguments: [false, true]) func diskInASharedPoolIsNotDeletedDespiteAStaleModificationTime(
    isData: Bool
  ) throws {
    let bench = try running()
    try migrate(bench)
    bench.cluster.change { world in
      for (key, pool) in world.pools {
        world.pools[key]?.isShared = (pool.definition.name == "ssd") == isData
      }
    }
    let before = agentVolumes(bench, on: "hv2")
    let error = try #require(throws: ForgeError.self) { try deleteKeptDisks(bench) }
    #expect(error.summary == "may be the disk of a VM, in a pool that hosts share")
    #expect(agentVolumes(bench, on: "hv2") == before && !hasProbe(bench))
  }

  @Test func afterMigrationUpDoesNotMarkDisksInASharedPoolAsOutdatedCopies() throws {
    let bench = try running()
    try migrate(bench)
    bench.cluster.change { world in
      for key in world.pools.keys { world.pools[key]?.isShared = true }
    }
    #expect(try bench.up().status == .success)
    let vmMetadata = try bench.plan().keptDisks.compactMap(\.metadata)
    #expect(!vmMetadata.isEmpty && !vmMetadata.contains { $0.lifecycle.setup == .superseded })
  }

  @Test(arguments: ["hv1", "hv2"]) func diskCopiesLeftByAMigrationCanBeDeletedWhileAPoolIsFull(
    host: String
  )
    throws
  {
    let bench = try running()
    try migrate(bench)
    bench.cluster.change { world in
      for (key, pool) in world.pools { world.pools[key]?.isFull = pool.hypervisor == host }
    }
    try deleteKeptDisks(bench)
    #expect(agentVolumes(bench, on: "hv1").isEmpty && !hasProbe(bench))
    #expect(bench.cluster.state.ensemble.drained.isEmpty)
  }

  @Test(arguments: [false, true])
  func leftoverVolumeThatProbedForASharedPoolDoesNotBlockDiskDeletionOrDestroy(
    destroys: Bool
  ) throws {
    let bench = try running()
    try migrate(bench)
    let probe = VolumeDefinition(
      name: Self.identity.probeVolume, capacity: .gibibytes(0), format: .raw)
    bench.cluster.change { world in
      for host in ["hv1", "hv2"] {
        world.pools[Self.pool(on: host)]?.volumes[probe.name] = .init(definition: probe)
      }
    }
    if destroys { try bench.destroy() } else { try deleteKeptDisks(bench) }
    #expect(agentVolumes(bench, on: "hv1").isEmpty && !hasProbe(bench))
  }

  @Test func vmCanMigrateBackToItsOriginalHypervisor() throws {
    let bench = try running()
    for host in ["hv2", "hv1"] {
      let name = Self.identity.domainName(Self.agent)
      let domain = try #require(bench.cluster.state.domains.named(name))
      bench.cluster.change { $0.migrate(domain, to: host) }
      #expect(try bench.up().status == .success)
      try deleteKeptDisks(bench)
    }
    #expect(try agentVolumes(bench, on: "hv2").isEmpty && !bench.plan().hasChanges)
  }

  @Test(arguments: [false, true])
  func wipeThatKeepsDataDisksLeavesAMigratedVMOnTheHypervisorWithThoseDisks(
    isClosed: Bool
  ) throws {
    var bench = try running()
    try migrate(bench)
    try bench.up()
    bench.spec.hypervisors[1].isClosed = isClosed
    bench.spec.nodes[2].hypervisor = isClosed ? nil : "hv1"
    let status = try run(bench) {
      try await Workflow(Request(.systemDiskWipe([$0.spec.nodes[2].name])), $0, context: $1)
        .run(delegate: UnattendedDelegate()).status
    }
    #expect(try status == .success && bench.node("a1").disk.hasPrefix("hv2:"))
    #expect(!bench.objects(of: "delete-volume").contains { $0.contains(".data-") })
  }

  @Test func planWarnsButDoesNotMoveAMigratedVMBackToItsPinnedHypervisor() throws {
    var bench = try running()
    bench.spec.nodes[2].hypervisor = "hv1"
    try migrate(bench)
    let plan = try bench.plan()
    #expect(plan.refusals.isEmpty && plan.placement?[Self.agent] == "hv2")
    #expect(plan.warnings.contains { $0.hasPrefix("a1 is pinned to hv1, but stays on hv2") })
  }
}
