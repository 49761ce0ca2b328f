import ForgeEvents
import ForgeHealth
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct SnapshotTests {
  private func on<Value: Sendable>(
    _ bench: Bench, _ body: @escaping @Sendable (Snapshots) async throws -> Value
  ) throws -> Value {
    let spec = bench.spec
    let keys = bench.wanted.keys
    return try Simulation.run(on: bench.cluster) { cluster in
      try await body(Snapshots(spec, keys: keys, context: cluster.context()))
    }.value
  }

  /// Returns whether the cluster becomes healthy during a wait like that of `snapshot`.
  private func isHealthy(_ bench: Bench) throws -> Bool {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) { cluster in
      let wait = Wait(wanted.spec, keys: wanted.keys, context: cluster.context())
      return try await wait.until(.healthy, within: .seconds(1200)) { _ in }.isHealthy
    }.value
  }

  private func generations(_ bench: Bench) throws -> [Int] {
    try bench.spec.nodes.map { try bench.metadata($0.name.description).generation }
  }

  @Test func snapshotCreateWaitsForANodeThatBootsLongerThanTheBootLimit() throws {
    var bench = try Bench.installed()
    bench.spec.limits.boot = SimulationTimings().boot.lowerBound - .seconds(5)
    try on(bench) { try await $0.create("one") }
    #expect(try isHealthy(bench))
  }

  @Test func snapshotCreateShutsDownAgentsThenMastersAndRestartsAHealthyCluster() throws {
    let bench = try Bench.installed()
    let seen = Locked<[String]>([])
    let roles = Dictionary(uniqueKeysWithValues: bench.spec.nodes.map { ($0.name, $0.role) })
    bench.cluster.observe { event, world in
      switch event.kind {
      case .powerOff(let node):
        seen.withLock { $0.append(roles[node]?.isAgent == true ? "agent" : "\(roles[node]!)") }
      case .hypervisor("create-snapshot", _):
        seen.withLock { $0.append("snapshot") }
        if world.nodes.contains(where: \.isUp) { return "a machine runs" }
      default: break
      }
      return nil
    }
    try on(bench) { try await $0.create("one") }
    let agents = bench.spec.nodes.count(where: \.role.isAgent)
    #expect(
      seen.withLock { $0 }
        == Array(repeating: "agent", count: agents) + ["master", "master", "master", "bootstrap"]
        + Array(repeating: "snapshot", count: bench.spec.nodes.count))
    #expect(try isHealthy(bench))
    let list = try on(bench) { try await $0.list() }
    #expect(list.map(\.name) == ["one"])
    #expect(list[0].nodes == bench.spec.nodes.map(\.name) && list[0].missing.isEmpty)
    #expect(SnapshotResult(cluster: "x", list).lines[1].hasSuffix("all \(bench.spec.nodes.count)"))
    let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.create("one") } }
    #expect(error?.category == .refused)
  }

  @Test func createShutsDownVMsThatAreStillBooting() throws {
    let bench = try Bench.installed()
    try on(bench) { snapshots in
      try await snapshots.create("one")
      try await snapshots.create("two")
    }
    #expect(try on(bench) { try await $0.list() }.map(\.name) == ["one", "two"])
  }

  @Test(arguments: ["v1.2", "v1.2@1700000000000", "v1.2._.1700000000000"])
  func deleteRemovesSnapshotsNamedByAnyDcosforgeRelease(name: String) throws {
    let bench = try Bench.installed(Samples.cluster(masters: 1, agents: 0, publicAgents: 0))
    try on(bench) { try await $0.create("v1.2") }
    bench.cluster.change { (world) -> Void in
      for uuid in world.snapshots.keys { world.snapshots[uuid]?[0].record.name = name }
    }
    if name.contains("@") {
      let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.delete("v1.2") } }
      #expect(error?.next.map(\.arguments) == ["stop"])
      for node in bench.spec.nodes { bench.cluster.powerOff(node.name) }
    }
    try on(bench) { try await $0.delete("v1.2") }
    #expect(try on(bench) { try await $0.list() }.isEmpty)
  }

  @Test func restoreReturnsNodesToTheirStateAtTheSnapshot() throws {
    let bench = try Bench.installed(until: .preflight)
    try on(bench) { try await $0.create("empty") }
    try bench.up()
    #expect(try isHealthy(bench))
    try on(bench) { try await $0.restore("empty") }
    #expect(bench.cluster.state.nodes.allSatisfy { $0.installedRole == nil })
    try bench.up()
    #expect(try isHealthy(bench))
    try on(bench) { try await $0.delete("empty") }
    #expect(try on(bench) { try await $0.list() }.isEmpty)
  }

  /// A wiped node has a new disk, which the snapshot does not cover.
  @Test func restoreRefusesWhenANodeWasWipedAfterTheSnapshot() throws {
    let bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    #expect(try isHealthy(bench))
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success)
    let list = try on(bench) { try await $0.list() }
    #expect(list.first?.missing.map(\.description) == ["lxb001"])
    let changes = bench.cluster.state.changes
    let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.restore("old") } }
    #expect(error?.observed == "missing lxb001")
    #expect(bench.cluster.state.changes == changes)
  }

  @Test func restoreIsRefusedUntilAnUnfinishedWipeIsUndone() throws {
    let bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    #expect(try isHealthy(bench))
    bench.commitWipe(Samples.name("lxb001"))
    let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.restore("old") } }
    #expect(error?.next.first?.line == "dcosforge status")
    #expect(try bench.keptData().wipes.first?.undo?.line == "dcosforge wipe lxb001 --undo")
    try bench.undoWipe(["lxb001"]).check()
    try on(bench) { try await $0.restore("old") }
    #expect(try isHealthy(bench))
  }

  @Test func restoreThatIsStoppedBeforeItsFirstRevertLeavesNothingPending() throws {
    let bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    #expect(try isHealthy(bench))
    let stop = StopSignal()
    let events = EventLog { if case .stepStarted = $0.kind { stop.raise() } }
    let report = try bench.run(.snapshot(.restore, name: "old"), stop: stop, events: events)
    #expect(report.status == .interrupted)
    #expect(try bench.metadata("lxzk01").pendingSnapshotRestore == nil)
    try bench.up().check()
  }

  /// `up` must never start a mixture of restored and unrestored VMs.
  @Test(arguments: TestSize.sample([1, 5, 9, 14, 17, 20, 23]))
  func killedRestoreBlocksOtherCommandsUntilItIsRepeated(_ changes: Int) throws {
    let bench = try restoreKilled(after: changes)
    let refusals = try bench.plan().refusals
    #expect(refusals.count == awaitingRestore(bench).count)
    #expect(refusals.allSatisfy { $0.advice.contains("snapshot restore old") })
    try on(bench) { try await $0.restore("old") }
    try bench.up()
    #expect(try isHealthy(bench))
    #expect(try generations(bench) == Array(repeating: 1, count: bench.spec.nodes.count))
  }

  private func restoreKilled(after changes: Int) throws -> Bench {
    let bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    #expect(try isHealthy(bench))
    let spec = bench.spec
    let keys = bench.wanted.keys
    let limit = bench.cluster.state.changes + changes
    _ = try? Simulation.run(on: bench.cluster, killAtChanges: limit) { cluster in
      try await Snapshots(spec, keys: keys, context: cluster.context()).restore("old")
    }
    return bench
  }

  private func awaitingRestore(_ bench: Bench) -> [VMMetadata] {
    bench.cluster.state.domainRecords(on: "").compactMap(\.metadata)
      .filter { $0.pendingSnapshotRestore == "old" }
  }

  /// A snapshot would save a mixture of restored and unrestored VMs, and after a wipe the restore
  /// could never be finished.
  @Test func anUnfinishedRestoreRefusesSnapshotsAndWipesAndSurvivesAFailedRepetition() throws {
    let bench = try restoreKilled(after: 14)
    let left = awaitingRestore(bench)
    try #require(!left.isEmpty)
    expectError(.refused, "a restore was interrupted") {
      try on(bench) { try await $0.create("new") }
    }
    expectError(.refused, "a snapshot restore was interrupted") { try bench.wipe(["lxb001"]) }
    let calls = bench.cluster.state.hypervisorCalls
    _ = try on(bench) { try await $0.list() }
    let marking = 2 * bench.cluster.state.hypervisorCalls - calls + 4
    bench.cluster.plant(.hypervisorCall(marking, afterEffect: false))
    expectError(.hypervisor, "lost the connection to libvirt") {
      try on(bench) { try await $0.restore("old") }
    }
    #expect(awaitingRestore(bench) == left)
  }

  @Test(arguments: TestSize.sample([true, false]))
  func failedRestoreCanBeAbandonedByDeletingTheSnapshot(
    isDeletedByHand: Bool
  ) throws {
    let bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    #expect(try isHealthy(bench))
    bench.cluster.plant(.revertFails(Samples.name("lxzk01")))
    for _ in 1...2 {
      let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.restore("old") } }
      #expect(error?.next == [.abandonRestore(of: "old")])
      if isDeletedByHand { bench.cluster.change { $0.snapshots = [:] } }
    }
    #expect(try bench.plan().refusals.map(\.subject) == ["lxzk01"])
    try on(bench) { try await $0.delete("old") }
    #expect(try bench.up().status == .success)
  }

  @Test(arguments: [false, true]) func restoreDetectsAMissingDiskBeforeStoppingAnyVM(isOff: Bool)
    throws
  {
    let bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    if isOff { bench.cluster.powerOff(Samples.name("lxb001")) }
    let identity = ClusterIdentity(bench.spec)
    let disk = identity.volumes(of: Samples.name("lxb001"), generation: 1).disk
    bench.cluster.change { $0.pools[identity.poolUUID]?.volumes[disk] = nil }
    let changes = bench.cluster.state.changes
    let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.restore("old") } }
    #expect(error?.subject == "lxb001" && bench.cluster.state.changes == changes)
  }

  @Test func restoreRemovesTheVMOfAnAgentAddedAfterTheSnapshotOnceItLeavesTheClusterFile() throws {
    var spec = Samples.spec
    let agent = spec.nodes.removeLast()
    var bench = try Bench.installed(spec)
    try on(bench) { try await $0.create("old") }
    bench.spec = Samples.spec
    #expect(try bench.up().status == .success)
    let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.restore("old") } }
    #expect(error?.next.map(\.action) == [.edit])
    bench.spec.nodes.removeLast()
    let delegate = UnattendedDelegate()
    _ = try on(bench) { try await $0.restore("old", delegate: delegate) }
    #expect(
      delegate.shown.withLock(\.self).map(\.key).contains(.init(.detach, .vm, of: agent.name)))
    #expect(try bench.plan().keptDisks.map(\.node) == [agent.name])
    #expect(try bench.up().status == .success)
  }

  /// The restored cluster would lack the node that has no VM.
  @Test func restoreRefusesWhenTheClusterFileHasANodeWithoutAVM() throws {
    var bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    var node = try #require(bench.spec.nodes.last)
    node.name = Samples.name("lxb009")
    bench.spec.nodes.append(node)
    #expect(try on(bench) { try await $0.list() }.first?.missing == [node.name])
    let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.restore("old") } }
    #expect(error?.category == .refused)
  }

  @Test func snapshotRestoreRefusesDuringAWipeAndCreateRefusesAfterANodeIsRenamed() throws {
    var bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    bench.commitWipe(Samples.name("lxb001"))
    let changes = bench.cluster.state.changes
    let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.restore("old") } }
    #expect(error?.summary.hasPrefix("is being wiped") == true)
    bench.spec.nodes[6].name = Samples.name("lxb009")
    expectError(.refused, "has no VM that has completed its first boot") {
      try on(bench) { try await $0.create("new") }
    }
    #expect(bench.cluster.state.changes == changes)
  }

  @Test func restoreAdvisesTheAdoptCommandWhenTheSnapshotHasADifferentSSHLoginKey() throws {
    let bench = try Bench.installed()
    try on(bench) { try await $0.create("old") }
    var wanted = bench.wanted
    wanted.keys.userPublicLine = Samples.publicLine(77)
    let error = #expect(throws: ForgeError.self) {
      try Simulation.run(on: bench.cluster) { [wanted] in
        try await Snapshots(wanted.spec, keys: wanted.keys, context: $0.context()).restore("old")
      }
    }
    #expect(error?.advice.contains("dcosforge adopt") == true)
  }

  @Test(arguments: TestSize.sample(["stop lxb001", "stop lxzk01", "create-snapshot"]))
  func interruptedCreateRestartsTheVMsAndLeavesNoSnapshot(at step: String) throws {
    let bench = try Bench.installed()
    let spec = bench.spec
    let keys = bench.wanted.keys
    let error = #expect(throws: ForgeError.self) {
      try Simulation.run(on: bench.cluster) { cluster in
        var context = cluster.context()
        context.sink = { [stop = context.stop] event in
          if case .stepStarted(let id, _, _, _) = event.kind, id.description == step {
            stop.raise()
          }
        }
        try await Snapshots(spec, keys: keys, context: context).create("one")
      }
    }
    #expect(error?.category == .interrupted)
    #expect(try on(bench) { try await $0.list() }.isEmpty)
    #expect(try isHealthy(bench))
  }

  @Test func snapshotCreateFailsNamingTheVMThatDoesNotPowerOffAndRestartsTheOthers() throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.neverPowersOff(Samples.name("lxb002")))
    let error = #expect(throws: ForgeError.self) { try on(bench) { try await $0.create("one") } }
    #expect(error?.category == .timeout)
    #expect(error?.subject == "lxb002")
    #expect(try on(bench) { try await $0.list() }.isEmpty)
    #expect(try isHealthy(bench))
  }
}
