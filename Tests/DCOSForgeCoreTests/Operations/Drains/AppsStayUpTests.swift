import ForgeSupport
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that replicated apps keep serving while agents are taken out of service.
@Suite(.limited(.cpu)) struct AppsStayUpTests {
  private func restart(_ bench: Bench, allowsDowntime: Bool = false) -> Request {
    Request(.power(.restart, bench.agents), allowsDowntime: allowsDowntime)
  }

  @Test(arguments: SimulatedApp.Check.allCases, TestSize.sample([false, true]))
  func rollingRestartLeavesOneOfTwoSlowReplicasServing(check: SimulatedApp.Check, isPod: Bool)
    throws
  {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [0, 1]) {
      ($0.check, $0.isPod, $0.isOnePerAgent, $0.startup) = (check, isPod, true, .seconds(150))
    }
    let report = try bench.run(restart(bench))
    #expect(report.status == .success && report.plan.outlooks.map(\.gap) == [nil])
    #expect(bench.fewestServing("web") == 1 && bench.serving("web") == 2)
    #expect(bench.closedAgents == [])
  }

  @Test(arguments: DCOSVersion.closings.dropFirst())
  func replicasThatShareAnAgentMoveOneByOne(version: DCOSVersion) throws {
    let bench = try Bench.installed(on: version)
    try bench.deploy("web", on: [0, 0, 0])
    #expect(try bench.run(restart(bench)).status == .success)
    #expect(bench.fewestServing("web") == 2 && bench.closedAgents == [])
  }

  /// Generates apps, batch sizes and versions, and holds every run to its plan.
  @Test(arguments: 0..<UInt64(TestSize.seeds(default: 2)))
  func noAppDropsBelowWhatThePlanPromised(seed: UInt64) throws {
    var draw = SeededGenerator(seed: seed, stream: "apps")
    var bench = try Bench.installed(on: DCOSVersion.closings[Int(seed % 3)], seed: seed)
    bench.spec.parallel.upgradePercent = draw.chance(percent: 50) ? 100 : 10
    for name in ["a", "b", "c"] {
      let isOnePerAgent = draw.chance(percent: 50)
      let drawn = (0...draw.index(below: 4)).map { _ in draw.index(below: 3) }
      try bench.deploy(name, on: isOnePerAgent ? Set(drawn).sorted() : drawn) {
        $0.isOnePerAgent = isOnePerAgent
        $0.check = SimulatedApp.Check.allCases[draw.index(below: 4)]
        ($0.isPod, $0.isResident) = (draw.chance(percent: 30), draw.chance(percent: 25))
        $0.minimumHealthCapacity = draw.chance(percent: 30) ? 0.5 : 1
        $0.startup = .seconds(1 + draw.index(below: 120))
      }
    }
    // Replicas with volumes that share an agent may make a majority.
    let isRefused = try !bench.plan(restart(bench)).refusals.isEmpty
    let report = try bench.run(restart(bench, allowsDowntime: isRefused))
    #expect(
      report.firstFailure == nil && report.plan.outlooks.count == 3 && bench.closedAgents == [])
    for app in report.plan.outlooks {
      let name = String(app.id.dropFirst())
      let isAnnounced = report.plan.losses.contains { $0.key.object == .app(app.id) }
      #expect(bench.fewestServing(name) ?? 0 >= max(app.floor, isAnnounced ? 0 : 1), "\(app)")
    }
  }

  @Test func agentsOfABatchGoTogetherOnlyIfTheirAppsAllowIt() throws {
    func mostDown(replicasOn places: [Int]) throws -> Int {
      var bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
      bench.spec.parallel.upgradePercent = 100
      for name in ["a", "b"] {
        try bench.deploy(name, on: places) { $0.isResident = true }
      }
      let most = Locked(0)
      bench.cluster.observe { _, world in
        most.withLock { $0 = max($0, world.nodes.count { !$0.isListening }) }
        return nil
      }
      #expect(try bench.run(restart(bench)).firstFailure == nil)
      #expect(bench.fewestServing("a") == 1 && bench.fewestServing("b") == 1)
      return most.withLock(\.self)
    }
    #expect(try mostDown(replicasOn: [0, 1]) == 2)
    #expect(try mostDown(replicasOn: [1, 2]) == 1)
  }

  enum Work: CaseIterable {
    case stop, drain, resize, wipe, systemDiskWipe, retire, attributes, docker, upgrade
  }

  @Test(arguments: Work.allCases) func everyCommandThatEndsTasksMovesTheReplicasFirst(work: Work)
    throws
  {
    var bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [2, 2]) { $0.usesDocker = true }
    let agent = [bench.agents[2]]
    var request = Request()
    switch work {
    case .stop: request = Request(.power(.stop, agent))
    case .drain: request = Request(.drain(agent, reason: nil))
    case .resize: bench.spec.nodes[6].size.memory = .gibibytes(9)
    case .wipe: request = Request(.wipe(agent, .cluster(until: .health)))
    case .systemDiskWipe: request = Request(.systemDiskWipe(agent))
    case .retire: bench.spec.nodes.removeLast()
    case .attributes:
      bench.spec.nodes[6].attributes = ["rack:a"]
      try bench.up()
      bench.spec.nodes[6].attributes = ["rack:b"]
    case .docker:
      let node = try bench.node("lxb003")
      bench.cluster.change { $0.machines[node.disk]?.staleDockerBoot = node.boots }
    case .upgrade:
      bench.parameter = "resolvers: [1.1.1.1]"
      request = Request(drains: true)
    }
    let report = try bench.run(request)
    #expect(report.firstFailure == nil && report.plan.outlooks.map(\.gap) == [nil])
    #expect(bench.fewestServing("web") == 1)
    #expect(bench.closedAgents == (work == .drain ? agent : []))
  }

  @Test func upgradeThatDrainsByMaintenanceWindowsReopensEachAgentOnDCOS2() throws {
    var bench = try Bench.installed(on: DCOSVersion(1, 13, 10))
    try bench.deploy("web", on: [0, 1])
    bench.spec.dcos.version = DCOSVersion(2, 0, 6)
    #expect(try bench.run(Request(drains: true)).firstFailure == nil)
    #expect(bench.fewestServing("web") == 1 && bench.closedAgents == [])
  }

  @Test func parameterChangeMovesNoReplica() throws {
    var bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [0, 1])
    bench.parameter = "resolvers: [1.1.1.1]"
    #expect(try bench.up().status == .success && bench.fewestServing("web") == 2)
  }

  @Test func restartOfDockerLeavesTheOtherTasksAlone() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("db", on: [0])
    let node = try bench.node("lxb001")
    bench.cluster.change { $0.machines[node.disk]?.staleDockerBoot = node.boots }
    #expect(try bench.up(yes: true).status == .success && bench.fewestServing("db") == 1)
  }

  // MARK: plans

  @Test func planSaysWhichAppsStayUpAndWhichGoDownAndWhy() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [0, 1]) { $0.check = .none }
    try bench.deploy("db", on: [2]) { $0.isResident = true }
    try bench.deploy("cron", on: [1])
    try bench.deploy("short", on: [0]) {
      ($0.instances, $0.isOnePerAgent, $0.agents) = (2, true, [Samples.spec.nodes[4].address])
    }
    let text = PlanResult(bench.spec, try bench.plan(restart(bench))).lines.joined(separator: "\n")
    for line in [
      "/db will be down until lxb003 is back: its volumes cannot move",
      "/cron will be down until Marathon starts its only replica again",
      "/short may be down: it is already short, with 1 of 2 replicas ready",
      "Workloads that stay up:\n  /web: at least 1 of 2 replicas, judged by ports and age",
    ] {
      #expect(text.contains(line))
    }
    #expect(try bench.run(restart(bench)).status == .success)
  }

  @Test func planCountsAReplicaThatMovesBesideOneThatCannot() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    var app = Workload(.app, "/web", wanted: 2, members: [])
    var departures: [IPv4Address: Departure] = [:]
    for (index, agent) in bench.spec.nodes(.agent).prefix(2).enumerated() {
      app.members.append(.init(id: "\(index)", .ready, on: agent.address))
      var departure = Departure(agent.name, at: agent.address)
      (departure.returns, departure.isLast) = (false, index == 1)
      departures[agent.address] = departure
    }
    #expect(WorkloadOutlook(app, departures, allowsDowntime: false)?.floor == 0)
  }

  @Test func planOfDCOS111AnnouncesOnlyTheAppsWhoseReplicasMayShareAnAgent() throws {
    let bench = try Bench.installed(on: DCOSVersion(1, 11, 13))
    try bench.deploy("spread", on: [0, 1]) { $0.isOnePerAgent = true }
    try bench.deploy("gathered", on: [0, 0])
    let report = try bench.run(restart(bench))
    #expect(report.plan.outlooks.map { $0.gap?.prefix(11) } == ["may be down", nil])
    #expect(report.status == .success && bench.fewestServing("spread") == 1)
  }

  @Test func retiringAnAgentNamesItsVolumesAndNeedsConsent() throws {
    var bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    _ = bench.cluster.change { $0.startResidentApp("db", on: bench.agents[2], writing: "rows") }
    bench.spec.nodes.removeLast()
    let plan = try bench.plan()
    #expect(plan.needsConfirmation)
    #expect(plan.losses.contains { $0.app == "/db" && $0.key.kind == .detach })
  }

  // MARK: waits that cannot end

  private func stuck(on version: DCOSVersion) throws -> Bench {
    let bench = try Bench.installed(on: version)
    try bench.deploy("web", on: [0, 0])
    bench.cluster.change { $0.marathon.unoffered = Set(bench.spec.nodes[5...].map(\.address)) }
    return bench
  }

  @Test(arguments: DCOSVersion.closings.dropFirst(), [false, true])
  func replicaThatCannotMoveStopsTheRunAndReopensTheAgent(version: DCOSVersion, force: Bool) throws
  {
    let bench = try stuck(on: version)
    let report = try bench.run(Request(.power(.restart, bench.agents), force: force))
    let error = try #require(report.firstFailure)
    #expect(report.status == .timeout && report.elapsed < .seconds(420))
    #expect(error.summary.contains("/web") && error.observed.contains("ready; Marathon"))
    #expect(error.advice.contains("--allow-downtime"))
    #expect(bench.fewestServing("web") == 1 && bench.closedAgents == [])
    #expect(bench.objects(of: "shut-down-domain").isEmpty)
    #expect(try bench.metadata("lxb001").hasNoPendingWork)
  }

  @Test(arguments: DCOSVersion.closings.dropFirst(), [false, true])
  func wipeOrRetirementThatCannotEndReopensTheAgent(version: DCOSVersion, retires: Bool) throws {
    var bench = try stuck(on: version)
    let (spec, agent) = (bench.spec, bench.spec.nodes[4])
    if retires { bench.spec.nodes.remove(at: 4) }
    let report = try bench.run(
      retires ? Request() : Request(.wipe([agent.name], .cluster(until: .health))))
    #expect(report.firstFailure?.advice.contains("lxb001 takes tasks again") == true)
    bench.spec = spec
    #expect(bench.closedAgents == [] && bench.fewestServing("web") == 1)
  }

  @Test func statusNamesAnAgentThatAKilledRunClosedInOrderToRetireIt() throws {
    var bench = try stuck(on: DCOSVersion(2, 2, 1))
    let (world, spec) = (bench.cluster.state, bench.spec)
    for change in 1...100 where bench.cluster.state.ensemble.drained.isEmpty {
      bench = Bench(SimulatedCluster(beginningWith: world, seed: 1, faults: .none), spec: spec)
      bench.spec.nodes.remove(at: 4)
      _ = try? bench.run(Request(), killAtChanges: world.changes + change)
    }
    try #require(!bench.cluster.state.ensemble.drained.isEmpty)
    #expect(try bench.statusText().contains(#/lxb001:? may take no tasks/#))
  }

  @Test func allowDowntimeGoesOnButStillWaitsForAppsThatCanMove() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("pinned", on: [0, 0]) { $0.agents = [Samples.spec.nodes[4].address] }
    try bench.deploy("web", on: [0, 0])
    let report = try bench.run(restart(bench, allowsDowntime: true))
    #expect(
      report.status == .success && report.plan.outlooks.map { $0.gap != nil } == [true, false])
    #expect(bench.fewestServing("pinned") == 0 && bench.fewestServing("web") == 1)
  }

  @Test func appThatDoesNotReturnToItsAgentKeepsTheNextOneUp() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("db", on: [0]) { $0.isResident = true }
    bench.cluster.change { $0.marathon.fullAgents = [bench.spec.nodes[4].address] }
    let report = try bench.run(restart(bench))
    #expect(report.firstFailure?.summary == "stopped waiting: /db has not recovered")
    #expect(bench.objects(of: "shut-down-domain") == ["lxb001"])
  }

  @Test func marathonThatDoesNotAnswerStopsTheRunUnlessDowntimeIsAllowed() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    for master in bench.spec.nodes(.master) {
      bench.cluster.plant(.componentFails(master.name, .marathon))
    }
    let stop = Request.Action.power(.stop, [bench.agents[0]])
    let report = try bench.run(Request(stop))
    #expect(report.plan.warnings.contains { $0.contains("cannot name the apps") })
    #expect(report.status == .timeout && bench.closedAgents == [])
    #expect(try bench.run(Request(stop, allowsDowntime: true)).status == .success)
  }

  @Test func replicaOnADeadAgentIsNeitherCountedNorWaitedFor() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [0, 1])
    bench.cluster.powerOff(bench.agents[1])
    let plan = try bench.plan(Request(.power(.restart, [bench.agents[0]])))
    #expect(plan.outlooks.map(\.ready) == [1])
    let report = try bench.run(Request(.power(.restart, [bench.agents[1]])))
    #expect(report.status == .success && report.elapsed < .seconds(180))
  }

  @Test func agentThatIsRestartingWhenItsTurnComesIsStillDrained() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [0, 0])
    let (wanted, fault) = (bench.wanted, Fault.componentFails(bench.agents[0], .mesosAgent))
    let request = Request(.power(.stop, [bench.agents[0]]))
    let report = try Simulation.run(on: bench.cluster) { cluster in
      let delegate = UnattendedDelegate(beforeRun: { cluster.plant(fault) })
      async let _: Void = {
        try? await cluster.clock.sleep(for: .seconds(20))
        cluster.remove(fault)
      }()
      return try await Workflow(request, wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: delegate)
    }.value
    #expect(report.status == .success && bench.fewestServing("web") == 1)
  }

  @Test func agentWithAnUnrecordedInstallationIsDrainedEvenIfItsFactsCannotBeRead() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [0, 0])
    let lifecycle = try #require(VMLifecycle(.installing))
    bench.changeDomain("lxb001") { $0.metadata?.lifecycle = lifecycle }
    let (wanted, request) = (bench.wanted, Request(.power(.restart, [bench.agents[0]])))
    _ = try Simulation.run(on: bench.cluster) { cluster in
      var context = cluster.context(of: wanted.spec)
      context.shell = AnsweringShell(base: context.shell) { $1 is FactsRequest ? "" : nil }
      return try await Workflow(request, wanted, context: context)
        .run(delegate: UnattendedDelegate())
    }
    #expect(bench.objects(of: "shut-down-domain") == ["lxb001"] && bench.fewestServing("web") == 1)
  }

  @Test func runThatBeginsWhileAReplicaStartsWaitsForIt() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [0]) { ($0.isOnePerAgent, $0.startup) = (true, .seconds(150)) }
    bench.cluster.change {
      $0.marathon.replicated["web"]?.instances = 2
      $0.launchReplicas()
    }
    #expect(try bench.run(Request(.power(.stop, [bench.agents[0]]))).status == .success)
    #expect(bench.fewestServing("web") == 1)
  }

  @Test(arguments: SimulatedApp.Check.allCases)
  func appWhoseSecondReplicaIsStartingOnTheSameAgentStaysUp(check: SimulatedApp.Check) throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    let pinned = Set([bench.spec.nodes[4].address])
    try bench.deploy("web", on: [0]) { ($0.check, $0.agents) = (check, pinned) }
    bench.cluster.change {
      $0.marathon.replicated["web"]?.instances = 2
      $0.launchReplicas()
    }
    bench.cluster.change { $0.marathon.replicated["web"]?.agents = nil }
    bench.cluster.change { $0.marathon.unoffered = Set(bench.spec.nodes[5...].map(\.address)) }
    let report = try bench.run(Request(.power(.stop, [bench.agents[0]])))
    #expect(report.status == .timeout && bench.fewestServing("web") == 1)
  }

  @Test func agentWithoutTasksIsRestartedWithoutACallToMesos() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    bench.cluster.change { $0.marathon.idleAgents = Set(bench.spec.nodes.map(\.address)) }
    #expect(try bench.run(restart(bench)).status == .success)
    #expect(
      !bench.cluster.state.trace.contains {
        if case .taskStarted(_, is OperatorCallRequest) = $0.kind { true } else { false }
      })
  }

  @Test func agentThatAnOperatorHasDeactivatedIsRestartedAndStaysSo() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    bench.cluster.change { $0.ensemble.drained = [bench.spec.nodes[4].address] }
    #expect(try bench.run(restart(bench)).status == .success)
    #expect(try bench.closedAgents == [bench.agents[0]] && bench.statusText().contains("--undo"))
    #expect(try bench.run(Request(.undoDrain([bench.agents[0]]))).status == .success)
    #expect(bench.closedAgents == [])
  }
}
