import ForgeNodeProtocol
import Testing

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

/// Tests of recovery after a majority of the masters lose their disks. The simulation aborts any
/// run in which masters without data could outvote a surviving master.
@Suite(.limited(.cpu)) struct RebuildTests {
  private let survivor = Samples.name("m3")

  private func bench(losing lost: Int, of count: Int, keepingDomain: Bool = false) throws -> Bench {
    let bench = try Bench.installed(Samples.cluster(masters: count, agents: 1, publicAgents: 0))
    bench.cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.data.content = "apps" }
    }
    for master in bench.spec.nodes(.master).prefix(lost) {
      bench.cluster.loseDisks(of: master.name, keepingDomain: keepingDomain)
    }
    return bench
  }

  private func repair(_ bench: Bench, killAtChanges: Int? = nil, replacing: Bool = false) throws
    -> RunReport
  {
    let request = Request(.repair(), replacesMissingDisks: replacing)
    let wanted = bench.wanted
    let ring = bench.ring
    return try Simulation.run(on: bench.cluster, killAtChanges: killAtChanges) {
      cluster in
      try await Workflow(request, wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: UnattendedDelegate(ring: ring))
    }.value
  }

  private func expectData(_ content: String, _ bench: Bench) throws {
    for master in bench.spec.nodes(.master) {
      let node = try bench.node("\(master.name)")
      #expect(node.data.content == content && node.rebuild == nil, "\(master.name)")
    }
    #expect(try bench.node("a1").boots == 1 && bench.metadata("a1").generation == 1)
    #expect(try bench.plan().steps.map(\.id.kind) == [.health])
  }

  @Test(arguments: TestSize.every(3, of: [(2, 3, false), (2, 3, true), (4, 5, false)]))
  func onlyRepairRecreatesALostMajorityOfMasters(
    lost: Int, count: Int, keepingDomain: Bool
  ) throws {
    let bench = try bench(losing: lost, of: count, keepingDomain: keepingDomain)
    let refusals = [
      try bench.plan().refusals.first,
      #expect(throws: ForgeError.self) { try bench.power(.start) },
      #expect(throws: ForgeError.self) { try bench.wipe(["a1"]) },
    ]
    let remedy = keepingDomain ? Remedy.replaceMissingDisks : .repair
    for refusal in refusals { #expect(refusal?.next.last?.command == remedy.command) }
    if keepingDomain {
      expectError(.refused, "a majority of the masters have lost their data") { try repair(bench) }
    }
    let report = try repair(bench, replacing: keepingDomain)
    try report.check()
    #expect(report.plan.needsConfirmation)
    try expectData("apps", bench)
  }

  @Test func repairErasesNothingIfTheMastersLostDisksReturnAfterAnInterruptedRepair() throws {
    let bench = try bench(losing: 0, of: 3)
    let disk = try bench.node("m3").disk
    bench.cluster.change { $0.machines[disk]?.rebuild = .source }
    let report = try repair(bench)
    #expect(report.status == .success && report.plan.losses.isEmpty)
    try expectData("apps", bench)
  }

  @Test func repairRefusesToReplaceMastersThatAreOnlyUnreachable() throws {
    let bench = try bench(losing: 0, of: 3)
    for name in ["m1", "m2"] {
      bench.changeDomain(name) { $0.metadata?.reset(marks: [.quorum]) }
      bench.cluster.plant(.connectionRefused(Samples.name(name), times: 99))
    }
    let refusal = #expect(throws: ForgeError.self) { try repair(bench) }
    #expect(refusal?.next.map(\.arguments) == ["diagnose"])
  }

  @Test func upReplacesALostMinorityOfMasters() throws {
    let bench = try bench(losing: 2, of: 5)
    try bench.up(yes: true).check()
    try expectData("apps", bench)
  }

  @Test func repairReplacesAMasterThatLostItsDataDiskAndKeepsItsSystemDisk() throws {
    var spec = Samples.cluster(masters: 3, agents: 1, publicAgents: 0)
    for index in spec.nodes.indices where spec.nodes[index].role == .master {
      spec.nodes[index].size.dataDisks = [DataDisk(mount: "/var/lib/dcos", size: .gibibytes(20))]
    }
    let bench = try Bench.installed(spec)
    let identity = ClusterIdentity(spec)
    let master = Samples.name("m1")
    _ = bench.cluster.applyAccident(.missingVolume(master))
    try repair(bench, replacing: true).check()
    #expect(try bench.metadata("m1").generation == 2)
    let systemDisk = identity.volumes(of: master, generation: 1).disk
    #expect(bench.cluster.state.pools[identity.poolUUID]?.volumes.keys.contains(systemDisk) == true)
  }

  @Test(arguments: [false, true])
  func repairOfLostMasterMajorityCopiesDataFromTheNewestIntactSurvivor(isCorrupt: Bool)
    throws
  {
    let bench = try bench(losing: 3, of: 5)
    let newest = try bench.node("m5")
    bench.cluster.change { (world) -> Void in
      world.machines[newest.disk]?.data = SimulatedData(content: "newer", epoch: 99)
    }
    if isCorrupt { bench.cluster.plant(.zooKeeperCorrupt(newest.name)) }
    try repair(bench).check()
    try expectData(isCorrupt ? "apps" : "newer", bench)
  }

  @Test func repairOfLostMasterMajorityInstallsNothingUntilTheSurvivorIsReachable() throws {
    let bench = try bench(losing: 2, of: 3)
    bench.cluster.powerOff(survivor)
    bench.cluster.plant(.neverBoots(survivor))
    #expect(try repair(bench).status != .success)
    #expect(bench.cluster.state.node(Samples.name("m1")) == nil)
    #expect(try bench.plan().refusals.map(\.code) == [.majorityLost])
    bench.cluster.removeFaults()
    bench.cluster.powerOff(survivor)
    bench.cluster.plant(
      .slowBoot(survivor, by: .seconds(120)), .reboot(survivor, during: BackupRequest.name))
    if try repair(bench).status != .success { try repair(bench).check() }
    try expectData("apps", bench)
  }

  @Test(arguments: TestSize.sample([false, true]))
  func repairOfLostMasterMajorityResumesAfterBeingKilled(
    cuttingPower: Bool
  ) throws {
    let whole = try bench(losing: 2, of: 3)
    let start = whole.cluster.state
    try repair(whole).check()
    let end = whole.cluster.state.changes
    // The last 24 changes that `repair` makes are sampled separately as kill points, because most
    // earlier changes only prepare the new VMs.
    let points = TestSize.sample(start.changes + 1..<end - 24) + TestSize.sample(end - 24..<end)
    for point in points {
      let cluster = SimulatedCluster(beginningWith: start, seed: UInt64(point), faults: .none)
      let bench = Bench(cluster, spec: whole.spec)
      #expect(throws: Simulation.Failure.self) { try repair(bench, killAtChanges: point) }
      let isCommitted = cluster.state.nodes.contains { $0.rebuild == .committed }
      if cuttingPower { cluster.powerOff(survivor) }
      _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(600)) }
      if !cuttingPower { #expect(try bench.plan().refusals.map(\.code) == [.majorityLost]) }
      // If only the powered-off master knows of the interrupted repair, the next `repair` discovers
      // what it must erase only after confirmation, so it has to run twice.
      let report: RunReport
      do {
        report = try repair(bench)
      } catch let error as ForgeError where cuttingPower && error.summary.contains("not agreed to")
      {
        report = try repair(bench)
      }
      try report.check()
      #expect(report.plan.steps.contains { $0.id.kind == .saveSurvivor } == !isCommitted)
      try expectData("apps", bench)
    }
  }

  @Test func upDetectsALostMajorityEvenIfThePoolIsInactive() throws {
    let bench = try bench(losing: 2, of: 3)
    bench.cluster.change { world in
      for key in world.pools.keys { world.pools[key]?.isActive = false }
    }
    let error = #expect(throws: ForgeError.self) { try bench.up(yes: true) }
    #expect(error?.code == .majorityLost)
  }

  @Test func forcedWipeOfAMajorityRejoinsWithTheSurvivorsData() throws {
    let bench = try bench(losing: 0, of: 3)
    try bench.wipe(["m1", "m2"], rejoins: true, force: true).check()
    try expectData("apps", bench)
    try bench.wipe(["m1", "m2", "m3"], force: true).check()
    try bench.up().check()
    try expectData("initial", bench)
  }

  @Test(arguments: TestSize.only([(1, true)], of: [(1, true), (3, false)]))
  func repairAfterLosingAllMastersCreatesMastersThatAcceptARestore(count: Int, keepingDomain: Bool)
    throws
  {
    let bench = try bench(losing: count, of: count, keepingDomain: keepingDomain)
    #expect(try bench.plan().refusals.map(\.code) == [.mastersLost])
    let report = try repair(bench, replacing: keepingDomain)
    try report.check()
    #expect(report.plan.needsConfirmation)
    #expect(report.plan.warnings.contains { $0.contains("dcosforge restore") })
    let backup = BackupArchive(
      path: "", file: LocalArtifact(bytes: Array("saved".utf8)), clusterID: "simulated",
      release: "\(bench.spec.dcos.version)")
    let spec = bench.spec
    let keys = bench.wanted.keys
    try Simulation.run(on: bench.cluster) {
      try await Restore(Restoration(backup), onto: spec, keys: keys, context: $0.context(of: spec))
        .run()
    }.value.check()
    try expectData("saved", bench)
  }

  @Test func simulationReportsAViolationWhenMastersWithoutDataCanOutvoteTheOneWithData() throws {
    let bench = try bench(losing: 0, of: 3)
    let disks = try ["m1", "m2"].map { try bench.node($0).disk }
    #expect(bench.cluster.state.emptyQuorumViolation == nil)
    bench.cluster.change { world in
      for disk in disks { world.machines[disk]?.data = SimulatedData() }
    }
    bench.cluster.change { $0.ensemble.leader = nil }
    #expect(bench.cluster.state.emptyQuorumViolation == "quorum: empty masters can outvote m3")
  }

  @Test func repairPlanWarnsOfErasingPersistentVolumesThatTheSurvivingMasterDoesNotKnow() throws {
    let bench = try bench(losing: 2, of: 3)
    for id in ["apps", "newer"] { bench.cluster.plant(.hasVolume(Samples.name("a1"), id)) }
    let losses = try bench.plan(Request(.repair())).losses.filter {
      $0.key.kind == .erase && $0.key.object != .data
    }
    #expect(losses.map(\.key) == [Loss.Key(.erase, .volume("newer"), of: Samples.name("a1"))])
  }
}
