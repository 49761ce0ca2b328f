import ForgeSupport
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `stop`, `start`, `restart`, and `up` on a cluster whose VMs are all off.
@Suite(.limited(.cpu)) struct PowerTests {
  private let healthy: SimulatedWorld
  private let bench: Bench

  init() throws {
    bench = try .installed()
    healthy = bench.cluster.state
  }

  private var leader: String {
    healthy.ensemble.leader.flatMap(healthy.name)?.description ?? ""
  }

  private func cutPower(_ bench: Bench) {
    bench.spec.nodes.map(\.name).forEach(bench.cluster.powerOff)
  }

  @Test func stopShutsDownAgentsThenFollowersThenTheLeaderAndStartRecovers() throws {
    #expect(try bench.power(.stop).status == .success)
    let order = bench.cluster.state.trace.compactMap {
      if case .powerOff(let node) = $0.kind { node.description } else { nil }
    }
    #expect(order.map { $0.prefix(3) } == ["lxb", "lxb", "lxb", "lxz", "lxz", "lxz", "lxc"])
    #expect(order[5] == leader)
    #expect(bench.objects(of: "destroy-domain").isEmpty)
    #expect(try bench.power(.stop).plan.steps.isEmpty)
    let report = try bench.power(.start)
    #expect(report.status == .success && bench.cluster.state.ensemble.isComplete)
    #expect(report.records.suffix(2).map(\.step.id.kind) == [.health, .workloads])
  }

  @Test func startStartsTheOtherVMsBeforeItReportsANodeWithoutAVM() throws {
    bench.cluster.powerOff(Samples.name("lxzk01"))
    _ = bench.cluster.applyAccident(.undefined(Samples.name("lxb001")))
    for _ in 1...2 {
      expectError(.refused, "has no VM that can be started") { try bench.power(.start) }
      #expect(try bench.node("lxzk01").isUp)
    }
  }

  @Test(arguments: [["lxzk01", "lxzk02"], ["lxzk01", "lxzk02", "lxzk03"]])
  func stoppingAMajorityOfMastersWhileAgentsRunRequiresForce(masters: [String]) throws {
    let error = #expect(throws: ForgeError.self) { try bench.power(.stop, masters) }
    #expect(error?.category == .refused)
    #expect(bench.cluster.state.changes == healthy.changes)
    #expect(try bench.power(.stop, masters, force: true).status == .success)
  }

  @Test(arguments: [PowerAction.stop, .restart])
  func stopAndRestartRefuseToTakeDownASecondMasterWhileOneIsDown(action: PowerAction) throws {
    #expect(try bench.power(.stop, ["lxzk01"]).status == .success)
    let error = #expect(throws: ForgeError.self) { try bench.power(action, ["lxzk02"]) }
    #expect(error?.category == .refused && error?.observed.contains("lxzk01") == true)
    #expect(try bench.power(.start, ["lxb001"]).plan.warnings.count == 1)
  }

  @Test func quorumCheckRefusesToRestartOneOfFiveMastersWhileAnotherIsDown() {
    let masters = (1...5).map {
      NodeSpec(
        name: Samples.name("m\($0)"), role: .master, address: Samples.address("10.1.1.\($0)"))
    }
    let serving = masters.dropLast().map { ($0.name, QuorumGuard.Standing.follows) }
    let quorum = QuorumGuard(masters, Dictionary(uniqueKeysWithValues: serving))
    #expect(quorum.refusal(stopping: [masters[0].name], of: Samples.spec) == nil)
    let refusal = quorum.refusal(restarting: masters[0].name, of: Samples.spec)
    #expect(refusal?.observed == "m5: was not queried")
    #expect(quorum.refusal(restarting: masters[4].name, of: Samples.spec) == nil)
    #expect(
      quorum.order(mesosLeader: masters[0].name, isRolling: true).map(\.description) == [
        "m5", "m2", "m3", "m4", "m1",
      ])
  }

  @Test(arguments: [false, true])
  func restartRebootsOneNodeAtATimeAndTheLeaderAfterTheOtherMasters(
    force: Bool
  ) throws {
    bench.cluster.observe { _, world in
      let down = world.nodes.filter { !$0.isUp }.map(\.name)
      let running = world.nodes.count(where: \.runsZooKeeper)
      return down.count > 1 || running < 2 ? "\(down) are down, \(running) masters run" : nil
    }
    let mesosLeader = healthy.ensemble.mesosLeader.flatMap(healthy.name)?.description
    #expect(try bench.power(.restart, force: force).status == .success)
    let order = bench.objects(of: "start-domain")
    #expect(order.first == "lxcm02" && order[3] == mesosLeader)
    #expect(order.suffix(3) == ["lxb001", "lxb002", "lxb003"])
  }

  @Test func restartRefusesAStoppedClusterAndAdvisesStartUnlessForced() throws {
    cutPower(bench)
    let error = #expect(throws: ForgeError.self) { try bench.power(.restart) }
    #expect(error?.category == .refused && error?.advice == "run `dcosforge start`")
    #expect(try bench.power(.restart, force: true).status == .success)
  }

  @Test func rollingRestartTimesOutAndGoesNoFurtherWhenAMasterDoesNotBoot() throws {
    bench.cluster.plant(.neverBoots(Samples.name(leader == "lxzk01" ? "lxzk02" : "lxzk01")))
    #expect(try bench.power(.restart).status == .timeout)
    #expect(bench.cluster.state.ensemble.serving.count == 2)
    #expect(!bench.objects(of: "shut-down-domain").contains { $0 == leader || $0.hasPrefix("lxb") })
  }

  @Test func onlyForcedStopPowersOffAGuestThatIgnoresShutdown() throws {
    bench.cluster.plant(.neverPowersOff(Samples.name("lxb001")))
    #expect(try bench.power(.stop).status == .timeout)
    #expect(try bench.node("lxb001").isUp && bench.cluster.state.ensemble.isComplete)
    #expect(try bench.power(.stop, ["lxb001"], force: true).status == .success)
    #expect(bench.objects(of: "destroy-domain") == ["lxb001"])
  }

  @Test func forcedStopImmediatelyPowersOffAVMThatNeverResponded() throws {
    let bench = Bench(seed: 3, faults: [.neverBoots(Samples.name("lxb001"))])
    try bench.up(until: .machines)
    let cuts = bench.objects(of: "destroy-domain").count
    #expect(try bench.power(.stop, ["lxb001"]).status == .timeout)
    let report = try bench.power(.stop, ["lxb001"], force: true)
    #expect(report.status == .success && report.elapsed < .seconds(5))
    #expect(bench.objects(of: "destroy-domain").dropFirst(cuts) == ["lxb001"])
  }

  @Test func forcedRestartShutsDownAVMInItsFirstBootGracefully() throws {
    bench.changeDomain("lxb001") { $0.metadata?.reset(to: .firstBoot) }
    try bench.power(.restart, ["lxb001"], force: true)
    #expect(bench.objects(of: "shut-down-domain") == ["lxb001"])
    #expect(bench.objects(of: "destroy-domain").isEmpty)
  }

  @Test func forcedStopWaitsForAnUnreachableGuestAndShowsProgress() throws {
    bench.changeDomain("lxb001") { $0.isLinkDown = true }
    bench.cluster.plant(.neverPowersOff(Samples.name("lxb001")))
    let events = EventLog()
    let spec = bench.spec
    let keys = bench.wanted.keys
    let nodes = spec.nodes.filter { $0.name == Samples.name("lxb001") }
    let report = try Simulation.run(on: bench.cluster) {
      try await Workflow(
        .stop, nodes, of: spec, keys: keys, context: $0.context(events), force: true
      )
      .run()
    }.value
    #expect(report.status == .success && report.elapsed >= LimitSpec.powerOff)
    let shown = events.all.count {
      guard case .stepProgress(_, let text, _) = $0.kind else { return false }
      return text.hasPrefix("still running after") && text.contains("powering off at 5m")
    }
    #expect(shown == 9)
  }

  @Test func upOfAStoppedClusterStartsAllVMsInParallelAndChangesNothingElse() throws {
    var bench = bench
    bench.spec.parallel.preparations = 1
    cutPower(bench)
    let report = try bench.up()
    #expect(report.status == .success)
    let kinds = Dictionary(grouping: report.plan.steps, by: \.id.kind).mapValues(\.count)
    #expect(kinds == [.start: 7, .reachable: 7, .filter: 7, .quorum: 1, .health: 1, .workloads: 1])
    #expect(
      report.records.filter { $0.step.id.kind == .start }.allSatisfy { $0.ended < .seconds(5) })
    #expect(bench.cluster.state.changes == healthy.changes + 7)
  }

  @Test func upAppliesParametersThatChangedWhileTheClusterWasOff() throws {
    cutPower(bench)
    let wanted = bench.wanted.adding("resolvers: [1.1.1.1]")
    let report = try Simulated.up(on: bench.cluster, wanted: wanted).report
    #expect(report.status == .success)
    #expect(report.plan.steps.contains { $0.id.kind == .upgradeMasters })
    #expect(try bench.node("lxb003").installedFrom == Blueprint(wanted).generation.inputs)
  }

  @Test(arguments: [true, false])
  func upAfterAPowerCutWaitsForDockerAndRecreatesBootstrapNginxOnlyIfItIsNotServing(serves: Bool)
    throws
  {
    var world = healthy
    let started = world.now.advanced(by: .seconds(100))
    for disk in world.machines.keys {
      world.machines[disk]?.dockerStarted = started
      if !serves { world.machines[disk]?.serving = nil }
    }
    let bench = Bench(
      SimulatedCluster(beginningWith: world, seed: 1, faults: .none), spec: Samples.spec)
    cutPower(bench)
    let report = try bench.up()
    #expect(report.status == .success)
    #expect(report.plan.steps.contains { $0.id.kind == .start } == serves, "a second plan")
    #expect(report.plan.steps.contains { $0.id.kind == .serve } != serves)
    #expect(try !bench.plan().hasChanges)
  }

  @Test func startDoesNotApplyClusterFileChanges() throws {
    var bench = bench
    cutPower(bench)
    bench.spec.nodes[4].size.memory = .gibibytes(9)
    #expect(try bench.power(.start).status == .success)
    #expect(bench.objects(of: "define-domain").isEmpty)
    #expect(try bench.plan().steps.map(\.id.kind) == [.restart, .health])
  }

  @Test func upSetsVMAutostartFromTheClusterFileAndLeavesItAloneIfTheFileOmitsIt() throws {
    var bench = bench
    func autostarting() -> Int {
      bench.cluster.state.domainRecords(on: "").count(where: \.autostarts)
    }
    bench.spec.hypervisors[0].autostart = true
    try bench.up()
    #expect(try autostarting() == 7 && !bench.plan().hasChanges)
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success)
    #expect(autostarting() == 7)
    bench.spec.hypervisors[0].autostart = nil
    #expect(try !bench.plan().hasChanges)
    bench.spec.hypervisors[0].autostart = false
    try bench.up()
    #expect(autostarting() == 0)
  }
}
