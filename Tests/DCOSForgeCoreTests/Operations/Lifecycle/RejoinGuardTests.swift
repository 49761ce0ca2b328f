import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that no node is erased or stopped unless it can rejoin the cluster.
@Suite(.limited(.cpu)) struct RejoinGuardTests {
  private static let agent = Samples.name("lxb001")
  private static let erasures: [Request.Action] = [
    .systemDiskWipe([agent]), .wipe([agent], .cluster(until: .health)),
  ]
  private let masters = Samples.spec.nodes(.master).map(\.name)

  private func healthy() throws -> Bench {
    try Bench.installed()
  }

  /// Runs `action`, and injects `faults` after the plan has passed its guards.
  private func run(_ action: Request.Action, on bench: Bench, then faults: [Fault] = []) throws
    -> RunReport
  {
    let wanted = bench.wanted
    let ring = bench.ring
    return try Simulation.run(on: bench.cluster) { cluster in
      let delegate = UnattendedDelegate(
        ring: ring,
        beforeRun: {
          for fault in faults {
            cluster.plant(fault)
            if case .zooKeeperCorrupt(let master) = fault { cluster.reboot(master) }
          }
        })
      return try await Workflow(Request(action), wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: delegate)
    }.value
  }

  @Test(arguments: erasures) func agentIsNotErasedUntilTheMastersQuorumIsVerified(
    _ action: Request.Action
  )
    throws
  {
    let bench = try healthy()
    let report = try run(action, on: bench, then: [.zooKeeperCorrupt(masters[2])])
    #expect(report.status == .timeout && report.losses.isEmpty)
  }

  @Test(arguments: [("lxb001", StepKind.drain), ("lxzk01", .quorumGuard)])
  func wipeThatFailsAtTheDrainOrTheQuorumCheckLeavesNoClaimOnTheNode(
    _ name: String, _ gate: StepKind
  ) throws {
    let bench = try healthy()
    let node = Samples.name(name)
    let report = try run(
      .wipe([node], .machines(of: [node])), on: bench,
      then: masters.map { .componentFails($0, .mesosMaster) })
    #expect(report.records.first { $0.step.id.kind == gate }?.failure != nil)
    #expect(try bench.keptData().wipes.isEmpty)
    #expect(try !bench.metadata(name).isPendingReplacement)
  }

  /// libvirt deactivates a pool whose directory was deleted.
  @Test(arguments: [PowerAction.stop, .restart])
  func stopAndRestartRefuseWhileAnInactivePoolMayHideADeletedDisk(_ action: PowerAction) throws {
    let bench = try healthy()
    let power = Request.Action.power(action, [Self.agent])
    let pool = ClusterIdentity(bench.spec).poolUUID
    bench.cluster.change { $0.pools[pool]?.isActive = false }
    let refusal = try #require(try bench.plan(Request(power)).refusals.first)
    #expect(refusal.category == .refused && refusal.advice.contains("--build"))
    #expect(try bench.plan(Request(power, force: true)).refusals.isEmpty)
    let wipe = Request(.wipe([Self.agent], .machines(of: [Self.agent])))
    #expect(try bench.plan(wipe).refusals.isEmpty)
    bench.cluster.change { $0.pools[pool]?.isActive = true }
    try bench.power(action, ["lxb001"]).check()
  }

  @Test(arguments: erasures + [.wipe([Samples.name("lxzk01")], .cluster(until: .health))])
  func nodeIsNotErasedUntilTheBootstrapNodeServesTheInstaller(_ action: Request.Action) throws {
    let bench = try healthy()
    try bench.wipe(["lxcm02"]).check()
    let report = try run(
      action, on: bench, then: [.generationRejected(parameter: "a", message: "b")])
    #expect(report.status != .success && report.losses.isEmpty)
  }

  @Test(arguments: erasures)
  func wipeWithOrWithoutKeepDataDisksIsRefusedWhileTheBootstrapNodeIsUnreachable(
    _ action: Request.Action
  )
    throws
  {
    let bench = try healthy()
    bench.cluster.plant(.connectionRefused(Samples.name("lxcm02"), times: 1000))
    #expect(try bench.plan(Request(action)).refusals.first?.observed.hasPrefix("lxcm02") == true)
  }

  @Test(arguments: erasures)
  func wipeWithOrWithoutKeepDataDisksStartsStoppedMastersFirstAndSucceeds(
    _ action: Request.Action
  ) throws {
    let bench = try healthy()
    masters.forEach(bench.cluster.powerOff)
    #expect(try run(action, on: bench).status == .success)
  }

  @Test func agentIsRestartedOnlyWhileTheMastersRespond() throws {
    let bench = try healthy()
    let restart = Request.Action.power(.restart, [Self.agent])
    let report = try run(
      restart, on: bench, then: masters.map { .componentFails($0, .mesosMaster) })
    #expect(report.status == .timeout && report.losses.isEmpty)
    #expect(report.firstFailure?.summary == "not safe to restart: the masters have no quorum")
    for master in masters { bench.cluster.plant(.connectionRefused(master, times: 1000)) }
    #expect(try bench.plan(Request(restart)).refusals.map(\.category) == [.refused])
    let stop = Request.Action.power(.stop, [Self.agent])
    #expect(try bench.run(Request(stop)).firstFailure?.advice.contains("--allow-downtime") == true)
    #expect(try bench.run(Request(stop, allowsDowntime: true)).status == .success)
  }

  @Test(arguments: TestSize.every(2, of: [2, 3]))
  func wipeRefusesAMajorityOfMastersEvenIfTheirDomainsAreUndefined(
    _ count: Int
  ) throws {
    let bench = try healthy()
    let uuids = masters.prefix(count).map { ClusterIdentity(bench.spec).domainUUID($0) }
    _ = try Simulation.run(on: bench.cluster) { cluster in
      for uuid in uuids {
        try await cluster.hypervisor.destroyDomain(uuid: uuid)
        try await cluster.hypervisor.undefineDomain(uuid: uuid)
      }
    }
    let volumes = bench.volumes
    let error = #expect(throws: ForgeError.self) {
      try bench.wipe(masters.prefix(count).map(\.description))
    }
    #expect(error?.category == .refused && bench.volumes == volumes)
    #expect(try bench.up().status == .success)
  }

  /// Returns a cluster in which all masters but the first are existing machines, without metadata.
  private func amongExistingMachines(_ faults: FaultPlan = .none) -> Bench {
    var spec = Samples.spec
    spec.network.mode = .bridge
    for index in 2...6 {
      spec.nodes[index].existing = ExistingMachine(
        hostKey: Array(repeating: UInt8(index), count: 32))
    }
    let bench = Bench(seed: 76, spec: spec, faults: faults)
    bench.cluster.startExistingMachines(of: spec, areAdopted: true)
    return bench
  }

  @Test func resumedWipeRefusesToEraseTheLastCopyOfTheReplicatedLog() throws {
    let bench = amongExistingMachines()
    try bench.up().check()
    bench.changeDomain("lxzk01") { $0.metadata?.reset(marks: [.quorum]) }
    bench.commitWipe(masters[0])
    for master in masters.dropFirst() { bench.cluster.plant(.replicaLost(master)) }
    let report = try bench.up()
    #expect(report.status == .refused && report.losses.isEmpty)
    expectError(.refused, "replicated log without a majority") { try bench.wipe(["lxzk01"]) }
  }

  @Test func wipeOfASecondMasterAdvisesUpWhileTheFirstOnlyLacksDCOS() throws {
    let bench = try Bench.installed(Samples.spec)
    try bench.wipe(["lxzk01"], rejoins: false).check()
    let error = #expect(throws: ForgeError.self) { try bench.wipe(["lxzk02"]) }
    #expect(error?.summary.contains("without a majority") == true)
    #expect(error?.next.first?.command == .dcosforge("up"))
  }

  @Test func masterWhoseFirstInstallFailedCanBeWipedBeforeMesosHasFormedItsReplicatedLog() throws {
    let bench = amongExistingMachines([.installBreaks(masters[0])])
    #expect(try bench.up().status != .success)
    bench.cluster.removeFaults()
    try bench.wipe(["lxzk01"], rejoins: true).check()
  }
}
