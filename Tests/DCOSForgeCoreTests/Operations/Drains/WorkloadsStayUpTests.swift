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

/// Tests that a drain kills nothing that cannot come back, and spares majorities and jobs.
@Suite(.limited(.cpu)) struct WorkloadsStayUpTests {
  private let bench: Bench

  init() throws { bench = try Bench.installed(on: DCOSVersion(2, 2, 1)) }

  private func restart(_ places: [Int] = [0, 1, 2], allowsDowntime: Bool = false) -> Request {
    Request(.power(.restart, places.map { bench.agents[$0] }), allowsDowntime: allowsDowntime)
  }

  private func drain(_ places: [Int], allowsDowntime: Bool = false) -> Request {
    Request(.drain(places.map { bench.agents[$0] }, reason: nil), allowsDowntime: allowsDowntime)
  }

  private func refusal(of request: Request) throws -> String {
    let refusal = try #require(bench.plan(request).refusals.first)
    #expect(refusal.category == .refused && refusal.advice.contains("--allow-downtime"))
    return refusal.observed
  }

  // MARK: replacements

  @Test func replicaThatAConstraintPinsIsNotKilledUnlessItsAgentReturns() throws {
    try bench.deploy("web", on: [0]) { $0.agents = [Samples.spec.nodes[4].address] }
    let cause = "no other agent meets its constraint (hostname LIKE 10.1.1.13)"
    #expect(try refusal(of: drain([0])) == "/web cannot leave lxb001: \(cause)")
    let report = try bench.run(restart([0]))
    #expect(report.plan.outlooks.map(\.gap) == ["will be down until lxb001 is back: \(cause)"])
    #expect(report.status == .success && bench.serving("web") == 1)
  }

  @Test func replicaWithoutRoomIsGivenUpOnlyWithAllowDowntimeAndIsNamedAtTheEnd() throws {
    try bench.deploy("web", on: [0])
    bench.cluster.change { $0.marathon.fullAgents = Set(bench.spec.nodes[5...].map(\.address)) }
    #expect(try refusal(of: drain([0])).hasSuffix("no other agent has enough CPUs for it"))
    let report = try bench.run(drain([0], allowsDowntime: true))
    let lastLines = RunSummary(bench.spec, report).lines.suffix(4).joined(separator: "\n")
    #expect(report.status == .success && lastLines.contains("/web has 0 of 1 replica ready"))
    #expect(lastLines.contains("drain lxb001 --undo"))
  }

  @Test func appThatFitsOnlyOnceOnTheAgentsThatStayKeepsAReplica() throws {
    try bench.deploy("web", on: [1, 2]) { $0.isOnePerAgent = true }
    let report = try bench.run(drain([1, 2]))
    #expect(report.status == .success && report.plan.outlooks.map(\.gap) == [nil])
    #expect(bench.fewestServing("web") == 1 && report.shortages.map(\.subject) == ["/web"])
  }

  @Test func replicaThatIsOnlyStartingIsProtectedToo() throws {
    let app = SimulatedApp(instances: 1, agents: [Samples.spec.nodes[4].address])
    bench.cluster.change { $0.deploy(app, as: "web") }
    #expect(try refusal(of: drain([0])).hasPrefix("/web cannot leave lxb001"))
  }

  @Test func singleReplicaWhoseReplacementDoesNotComeGetsItsAgentBack() throws {
    try bench.deploy("web", on: [0])
    bench.cluster.change { $0.marathon.unoffered = Set(bench.spec.nodes[5...].map(\.address)) }
    let report = try bench.run(drain([0]))
    #expect(report.firstFailure?.summary == "stopped waiting: /web has not started elsewhere")
    try bench.idle(seconds: 60)
    #expect(report.status == .timeout && bench.closedAgents == [] && bench.serving("web") == 1)
  }

  @Test(arguments: [[0], [0, 1, 2]]) func stuckUpdateKeepsEveryGoodReplica(places: [Int]) throws {
    try bench.deploy("web", on: places)
    bench.cluster.change { $0.breakUpdate(of: "web") }
    #expect(
      try refusal(of: restart([0])).hasSuffix("not become ready: Command exited with status 1"))
  }

  @Test func updateThatGetsStuckAfterThePlanStopsTheDrainBeforeAnyKill() throws {
    try bench.deploy("web", on: [0])
    try bench.deploy("other", on: [0])
    let report = try bench.run(drain([0])) { $0.breakUpdate(of: "web") }
    #expect(
      report.firstFailure?.summary == "stopped waiting: /web is in an update that does not end")
    #expect(bench.fewestServing("web") == 1 && bench.fewestServing("other") == 1)
  }

  @Test(arguments: [true, false])
  func replacementKeepsItsGracePeriodUnderMarathonsOwnCheck(allowsOverlap: Bool) throws {
    try bench.deploy("web", on: [0]) {
      ($0.check, $0.startup, $0.allowsOverlap) = (.marathon, .seconds(55), allowsOverlap)
    }
    let most = Locked(0)
    bench.cluster.observe { _, world in
      let running = world.marathon.replicated["web"]?.replicas.count(where: world.runs) ?? 0
      most.withLock { $0 = max($0, running) }
      return nil
    }
    #expect(try bench.run(drain([0])).status == .success && bench.serving("web") == 1)
    #expect(allowsOverlap || most.withLock(\.self) == 1)
  }

  @Test func replicaIsNotWipedWhileADeploymentHasLockedItsApp() throws {
    try bench.deploy("web", on: [0]) { $0.check = .marathon }
    bench.cluster.plant(.deploys(app: "/web"))
    let report = try bench.run(drain([0]))
    #expect(report.firstFailure?.observed.contains("waiting for its deployment to end") == true)
    #expect(bench.fewestServing("web") == 1 && bench.closedAgents == [])
  }

  @Test func replicaWithAVolumeKeepsItsGracePeriodWithoutAWipe() throws {
    try bench.deploy("db", on: [0]) {
      ($0.check, $0.startup, $0.isResident) = (.marathon, .seconds(55), true)
    }
    #expect(try bench.run(drain([0])).status == .success)
    #expect(try bench.run(Request(.undoDrain([bench.agents[0]]))).status == .success)
    #expect(bench.serving("db") == 1)
  }

  @Test func refusalFromBeforeAKillDoesNotMakeAllowDowntimeGiveUpAnAppThatCanMove() throws {
    try bench.deploy("web", on: [1, 2]) {
      $0.refusals = (Moment(sinceStart: .zero), ["InsufficientMemory"])
    }
    #expect(try bench.run(drain([1, 2], allowsDowntime: true)).status == .success)
    #expect(bench.fewestServing("web") == 1 && bench.serving("web") == 2)
  }

  @Test func allowDowntimeOutwaitsAMarathonThatWasThereForThePlan() throws {
    try bench.deploy("web", on: [0, 0])
    let faults = bench.spec.nodes(.master).map { Fault.componentFails($0.name, .marathon) }
    let (wanted, request) = (bench.wanted, drain([0], allowsDowntime: true))
    let report = try Simulation.run(on: bench.cluster) { cluster in
      let delegate = UnattendedDelegate(beforeRun: { for fault in faults { cluster.plant(fault) } })
      async let _: Void = {
        try? await cluster.clock.sleep(for: .seconds(40))
        for fault in faults { cluster.remove(fault) }
      }()
      return try await Workflow(request, wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: delegate)
    }.value
    #expect(report.status == .success && bench.fewestServing("web") == 1)
  }

  // MARK: majorities

  enum Ring: CaseIterable { case app, framework, serviceWithPlans }

  private func deploy(_ ring: Ring, on places: [Int] = [0, 1, 2]) throws {
    if ring == .serviceWithPlans { try bench.deploy("scheduler", on: [0]) }
    try bench.deploy("ring", on: places) {
      ($0.isResident, $0.startup) = (true, .seconds(150))
      if ring == .framework { $0.owner = .framework(scheduler: nil) }
      if ring == .serviceWithPlans {
        ($0.owner, $0.check) = (.framework(scheduler: "scheduler"), .readiness)
      }
    }
  }

  @Test(arguments: Ring.allCases) func rollingRestartTakesOneMemberAtATime(ring: Ring) throws {
    try deploy(ring)
    let report = try bench.run(restart())
    #expect(report.firstFailure == nil && report.shortages.isEmpty && bench.closedAgents == [])
    #expect(bench.fewestServing("ring") == 2 && bench.serving("ring") == 3)
    #expect(report.plan.outlooks.contains { $0.id.hasSuffix("ring") && $0.gap == nil })
  }

  @Test(arguments: Ring.allCases) func memberThatMakesTheMajorityStays(ring: Ring) throws {
    try deploy(ring)
    #expect(try refusal(of: drain([0, 1])).contains("would keep only 1 of its 3"))
    #expect(try bench.run(drain([1])).status == .success)
    #expect(try refusal(of: restart([0])).hasSuffix("which is no majority"))
    #expect(try bench.run(restart([0], allowsDowntime: true)).status == .success)
    #expect(bench.fewestServing("ring") == 1 && bench.serving("ring") == 2)
  }

  @Test func memberThatFailsAfterThePlanKeepsTheNextOneUp() throws {
    try deploy(.app)
    let report = try bench.run(restart([0])) { world in
      if let disk = world.node(Samples.name("lxb003"))?.disk { world.powerOff(disk) }
    }
    #expect(report.firstFailure?.summary == "stopped waiting: /ring cannot spare a member")
    #expect(bench.serving("ring") == 2 && bench.objects(of: "shut-down-domain").isEmpty)
  }

  @Test func agentWhoseServiceHasLostItsSchedulerToTheDrainStillReturns() throws {
    try deploy(.serviceWithPlans)
    bench.cluster.change {
      $0.marathon.replicated["scheduler"]?.agents = [Samples.spec.nodes[4].address]
    }
    #expect(try bench.run(restart([0])).firstFailure == nil)
    #expect(bench.closedAgents == [] && bench.serving("ring") == 3)
  }

  @Test func serviceThatVanishesOnceItsMemberHasEndedIsNotBack() throws {
    try deploy(.framework)
    let (wanted, request) = (bench.wanted, restart([0]))
    let report = try Simulation.run(on: bench.cluster) { cluster in
      async let _: Void = {
        try? await cluster.clock.sleep(for: .seconds(20))
        cluster.change { $0.marathon.replicated["ring"] = nil }
      }()
      return try await Workflow(request, wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: UnattendedDelegate())
    }.value
    #expect(report.firstFailure?.summary == "stopped waiting: service ring has not recovered")
  }

  // MARK: jobs

  private var wasJobCutShort: Bool? { bench.cluster.state.marathon.replicated["job"]?.wasCutShort }

  @Test func jobFinishesBeforeAnythingElseOnItsAgentIsKilled() throws {
    try bench.deploy("db", on: [0]) { $0.isResident = true }
    try bench.deploy("job", on: [0]) { $0.owner = .metronome(.seconds(700)) }
    let report = try bench.run(restart([0]))
    #expect(report.status == .success && wasJobCutShort == false)
    #expect(report.plan.outlooks.map(\.id) == ["/db", "job job"])
  }

  @Test func jobThatOutlastsTheLimitIsEndedOnlyWithAllowDowntimeWhichSparesTheOthers() throws {
    try bench.deploy("web", on: [0, 0])
    try bench.deploy("job", on: [0]) { $0.owner = .metronome(.seconds(9000)) }
    let stopped = try bench.run(restart([0]))
    #expect(stopped.firstFailure?.summary == "stopped waiting: job job has not finished")
    #expect(wasJobCutShort == false && bench.fewestServing("web") == 2 && bench.closedAgents == [])
    #expect(try bench.run(restart([0], allowsDowntime: true)).status == .success)
    #expect(wasJobCutShort == true && bench.fewestServing("web") == 1)
  }
}
