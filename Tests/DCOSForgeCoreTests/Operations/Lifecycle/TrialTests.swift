import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct TrialTests {
  private var bench = Bench(seed: 75)
  private let agents = Samples.spec.nodes(.agent)

  private var apps: [String] { bench.cluster.state.marathonApps.keys.sorted() }

  private var tested: [String] {
    bench.cluster.state.trace.compactMap { event -> String? in
      guard case .changed(let node, "trial app") = event.kind else { return nil }
      return node.description
    }
  }

  private func trial(in report: RunReport) throws -> StepRecord {
    try #require(report.records.first { $0.step.id.kind == .trial })
  }

  private func diagnose() throws -> (Diagnosis, [TrialResult]) {
    let spec = bench.spec
    let keys = bench.wanted.keys
    return try Simulation.run(on: bench.cluster) { cluster in
      let context = cluster.context(of: spec)
      let found = await Diagnose(spec, keys: keys, context: context, redaction: Redaction()).run()
      let trial = Trial(spec, keys: keys, context: context, redaction: Redaction())
      return (found, try await trial.run(given: found.health))
    }.value
  }

  @Test func trialTaskRunsOnlyOnNewOrReinstalledAgents() throws {
    let record = try trial(in: bench.up())
    #expect(record.outcome == .unchanged("passed on 3 of 3 agents"))
    try bench.up().check()
    try bench.wipe(["lxb002"], rejoins: true).check()
    let wanted = bench.wanted
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await Workflow(
        Request(.systemDiskWipe([Samples.name("lxb001")])), wanted,
        context: cluster.context(of: wanted.spec)
      ).run(delegate: UnattendedDelegate())
    }
    #expect(tested == ["lxb001", "lxb002", "lxb003", "lxb002", "lxb001"])
    #expect(apps.isEmpty)
  }

  @Test func trialRunsWhileHealthIsCheckedAndEndsRightAfterIt() throws {
    bench.cluster.plant(.neverHealthy(agents[0].name))
    try bench.up(until: .agents).check()
    bench.cluster.removeFaults()
    let disk = try bench.node("lxb001").disk
    bench.cluster.change { $0.schedule(.settles, after: .seconds(200), disk: disk) }
    let report = try bench.up()
    let health = try #require(report.records.first { $0.step.id.kind == .health })
    #expect(try trial(in: report).outcome == .unchanged("passed on 3 of 3 agents"))
    #expect(try (.zero ..< .seconds(1)).contains(trial(in: report).ended - health.ended))
  }

  @Test mutating func trialDoesNotKeepTheHealthCheckFromTheOnlySlot() throws {
    bench.spec.parallel.steps = 1
    #expect(try trial(in: bench.up()).outcome == .unchanged("passed on 3 of 3 agents"))
  }

  @Test mutating func trialWaitsForTheHealthCheckWhileAnOldAgentHasNotRegistered() throws {
    try bench.up().check()
    bench.cluster.plant(.neverRegisters(agents[0].name))
    let disk = try bench.node("lxb001").disk
    bench.cluster.change { $0.reboot(disk) }
    try bench.idle(seconds: 120)
    bench.spec.nodes.append(
      NodeSpec(name: Samples.name("lxb004"), role: .agent, address: Samples.address("10.1.1.16")))
    bench = Bench(bench.cluster, spec: bench.spec)
    #expect(try bench.up().firstFailure?.subject == "lxb001")
    #expect(tested == ["lxb001", "lxb002", "lxb003"])
  }

  @Test func trialBesideAFailingHealthCheckIsSkippedAndCountsForNoAgent() throws {
    bench.cluster.plant(.neverHealthy(agents[0].name))
    let report = try bench.up()
    guard case .skipped(because: StepID(.health), _) = try trial(in: report).outcome else {
      Issue.record("the trial was not skipped")
      return
    }
    #expect(apps.isEmpty)
    #expect(try agents.allSatisfy { try bench.metadata("\($0.name)").has(.trial) })
  }

  @Test func upRunsATrialTaskOnEveryAgentOfAClusterWith101Agents() throws {
    var host = Samples.host
    host.freeMemory = .gibibytes(16_000)
    let large = Bench(SimulatedCluster(seed: 75, host: host), spec: Samples.cluster(of: 107))
    #expect(try trial(in: large.up()).outcome == .unchanged("passed on 101 of 101 agents"))
  }

  @Test func nextUpRepeatsTheTrialTaskOnlyOnTheAgentWhereItFailed() throws {
    bench.cluster.plant(.executorsFail(agents[1].name))
    let error = try #require(try trial(in: bench.up()).failure)
    #expect(error.observed == "lxb002: TASK_FAILED: Executor terminated")
    #expect(error.code == .tasksFailToStart && !error.next.isEmpty && apps.isEmpty)
    bench.cluster.removeFaults()
    #expect(try trial(in: bench.up()).outcome == .unchanged("passed on 1 of 1 agent"))
    #expect(try bench.plan().trialAgents.isEmpty)
  }

  @Test func upKilledDuringTrialTasksRepeatsThemAndLeavesNoMarathonApps() throws {
    let twin = Bench(seed: 75)
    try twin.up()
    // Kill the run just before its final changes, which clear the pending trial from each
    // agent's VM metadata.
    let point = twin.cluster.state.changes - agents.count
    _ = try? Simulated.up(on: bench.cluster, wanted: bench.wanted, killAtChanges: point)
    #expect(apps.count == 3)
    #expect(try trial(in: bench.up()).outcome == .unchanged("passed on 3 of 3 agents"))
    #expect(apps.isEmpty)
  }

  @Test(arguments: [true, false]) func agentWithoutResourceOffersIsReportedAsNotTested(isFull: Bool)
    throws
  {
    let address = agents[0].address
    bench.cluster.change { $0.marathon.unoffered = [address] }
    if isFull { bench.cluster.change { $0.marathon.fullAgents = [address] } }
    let record = try trial(in: bench.up())
    let reason = isFull ? "the agent is full" : "Marathon got no suitable offer"
    #expect(record.outcome.warnings == ["trial task not tested on lxb001: \(reason)"])
    let isQuick = record.ended - record.started < .seconds(15)
    #expect(isQuick == isFull && apps.isEmpty)
  }

  @Test func agentThatIsReservedForAnotherRoleIsReportedAtOnce() throws {
    let address = agents[0].address
    bench.cluster.change {
      $0.marathon.unoffered = [address]
      $0.marathon.reservedAgents = [address]
    }
    let record = try trial(in: bench.up())
    let reason = "the agent's free CPUs are reserved for the role kafka"
    #expect(record.outcome.warnings == ["trial task not tested on lxb001: \(reason)"])
    #expect(record.ended - record.started < .seconds(15))
  }

  @Test(arguments: [DCOSVersion(1, 11, 13), DCOSVersion(1, 13, 10)])
  mutating func agentInAMaintenanceWindowIsNotTestedWhereMarathonHonorsIt(version: DCOSVersion)
    throws
  {
    bench = try .installed(on: version)
    let address = agents[0].address
    bench.cluster.change {
      $0.ensemble.windows =
        #"{"windows":[{"machine_ids":[{"hostname":"\#(address)","ip":"\#(address)"}],"#
        + #""unavailability":{"start":{"nanoseconds":5}}}]}"#
    }
    let result = try #require(try diagnose().1.first)
    if version < DCOSVersion(1, 12, 0) {
      #expect(result.outcome == .passed)
    } else {
      #expect(result.outcome == .notTested)
      #expect(result.reason == "the agent is in a maintenance window")
    }
  }

  @Test func maintenanceWindowCountsFromItsStartToItsEndForItsOwnMachine() {
    let address = agents[0].address
    let machine = JSONValue.object(["hostname": .string("a"), "ip": .string("\(address)")])
    let time = JSONValue.object(["nanoseconds": .integer(5_000_000)])
    let span = JSONValue.object(["start": time, "duration": time])
    let window = JSONValue.object(["machine_ids": .array([machine]), "unavailability": span])
    var schedule = MaintenanceSchedule(windows: [window])
    schedule.close(agents[1].address, hostname: "b")
    let times: [Int64] = [4, 5, 9, 10]
    let inside = times.filter { schedule.isUnavailable(address, hostname: "A", at: $0) }
    #expect(inside == [5, 9])
    #expect(!schedule.isUnavailable(address, hostname: "b", at: 5))
    #expect(schedule.isUnavailable(agents[1].address, hostname: "b", at: 5))
  }

  @Test func trialAppAcceptsAgentsWithGPUsAndInAnyRegion() {
    let request = TrialRequest(.check, run: "up-1", at: agents[0].address)
    let app = request.definition("/a", on: "b")
    #expect(app.contains(#"[["hostname","CLUSTER","b"],["@region","UNLIKE","^$"]]"#))
    #expect(app.contains(#""GPU_SCHEDULING_BEHAVIOR":"unrestricted""#))
  }

  @Test(arguments: [401, 403, 503])
  func trialTaskLaunchRetriesAnUnavailableMarathonButStopsWhenUnauthorized(
    status: Int
  ) throws {
    bench.cluster.change { $0.marathon.errors = [status, status, status] }
    try bench.up().check()
    #expect(tested.count == (status == 503 ? 3 : 0))
  }

  @Test mutating func diagnoseDeletesOnlyTheTestAppsLeftByEarlierRuns() throws {
    bench = try .installed()
    let now = VirtualClock.calendarStart + bench.cluster.state.now.sinceStart.wholeMilliseconds
    let planted: [String: SimulatedMarathon.App] = [
      "/dcosforge-trial-live": .init(run: "up-\(now)"), "/dcosforge-trial-mine": .init(run: nil),
      "/dcosforge-trial-old": .init(run: "diagnose-1"), "/web": .init(run: "up-1"),
    ]
    bench.cluster.change { $0.marathon.apps = planted }
    _ = try diagnose()
    #expect(apps == ["/dcosforge-trial-live", "/dcosforge-trial-mine", "/web"])
  }

  @Test(arguments: ["rebuild", "volumes", "snapshot", "reimage"])
  mutating func noTrialTaskIsLaunchedWhileARestoreIsPending(kind: String) throws {
    bench = try .installed()
    let disk = try bench.node("lxzk03").disk
    switch kind {
    case "rebuild": bench.cluster.change { $0.machines[disk]?.rebuild = .committed }
    case "volumes": bench.cluster.change { $0.marathon.hasOrphanedVolumes = true }
    case "snapshot":
      bench.changeDomain("lxb001") { $0.metadata?.record(.restoreBegun(snapshot: "a")) }
    default: bench.changeDomain("lxb001") { $0.metadata?.reset(systemDiskWipe: .recovering) }
    }
    #expect(try diagnose().1.map(\.outcome) == [.notTested, .notTested, .notTested])
    #expect(tested.isEmpty)
  }

  @Test(arguments: ["task-launch", "marathon"])
  func noAgentTrialTaskIsPlannedByRepairOrIfTheClusterFileIgnoresThatCheck(check: String) {
    var wanted = Samples.wanted()
    #expect(Planner(wanted, observed: Samples.empty, Request(.repair())).plan().trialAgents.isEmpty)
    wanted.spec.ignoredChecks = [check]
    #expect(Planner(wanted, observed: Samples.empty).plan().trialAgents.isEmpty)
  }

  @Test mutating func diagnoseReportsPassedFailedAndUntestedAgents() throws {
    bench = try .installed()
    let address = agents[0].address
    bench.cluster.change { $0.ensemble.drained = [address] }
    for master in bench.spec.nodes(.master) {
      bench.cluster.plant(.pathBlocked(from: master.name, to: agents[2].name, port: 5051))
    }
    let (diagnosis, results) = try diagnose()
    let lines = DiagnosisResult(bench.spec, diagnosis, trial: results, at: 0).lines
    #expect(lines.contains("  passed: lxb002"))
    #expect(lines.contains("  not tested: lxb001: the agent is drained or deactivated"))
    #expect(lines.contains("  failed: lxb003: the task is stuck in TASK_STAGING"))
    #expect(lines.last == "\(bench.spec.name) is degraded: the trial task failed on lxb003")
    let record = DiagnosisRecord(bench.spec, diagnosis, trial: results, at: 0)
    #expect(record.trial?.map(\.outcome) == ["not-tested", "passed", "failed"])
  }

  @Test func dcosforgesTestAppsAreNotCountedAsWorkloads() {
    let own = #"{"id":"/dcosforge-trial-up-1-0","labels":{"DCOSFORGE_TRIAL":"up-1"}}"#
    let body = #"{"apps":[\#(own),{"id":"/dcosforge-trial-mine"}]}"#
    let definitions = Definitions(apps: Array(body.utf8), pods: nil, groups: nil, jobs: nil)
    #expect(definitions.all.map(\.id) == ["/dcosforge-trial-mine"])
    #expect(TrialRequest.owns(task: "dcosforge-trial-up-1-0.4f2a"))
    #expect(!TrialRequest.owns(task: "dcosforge-trial-mine.4f2a"))
  }

  @Test mutating func noTrialIsRunWhileAHypervisorCannotBeAskedForPendingWork() throws {
    bench = try .installed(Samples.spec(on: 3))
    bench.changeDomain("lxb001") { $0.metadata?.record(.restoreBegun(snapshot: "a")) }
    bench.cluster.plant(.hypervisorSilent("hv1"))
    let results = try diagnose().1
    #expect(results.map(\.outcome) == [.notTested, .notTested, .notTested])
    #expect(results.allSatisfy { $0.reason.contains("hv1") })
    #expect(tested.isEmpty)
    bench.changeDomain("lxb001") { $0.metadata?.reset() }
    bench.cluster.removeFaults()
    #expect(try diagnose().1.map(\.outcome) == [.passed, .passed, .passed])
  }
}
