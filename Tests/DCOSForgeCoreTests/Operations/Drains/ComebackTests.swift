import ForgeSupport
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that exit code 0 means that the workloads are back, and that `status` knows them.
@Suite(.limited(.cpu)) struct ComebackTests {
  private let bench: Bench

  init() throws { bench = try Bench.installed(on: DCOSVersion(2, 2, 1)) }

  private func metrics() throws -> String {
    StatusMetrics(bench.spec, try bench.health(), at: 0).text
  }

  private func waitForApps(seconds: Int) throws {
    let wanted = bench.wanted
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await Wait(wanted.spec, keys: wanted.keys, context: cluster.context(of: wanted.spec))
        .until(.apps, within: .seconds(seconds)) { _ in }
    }.value
  }

  // MARK: the end of a command

  @Test func stopNamesWhatIsDownAndStartEndsOnlyOnceThatServes() throws {
    try bench.deploy("web", on: [0, 1]) { $0.startup = .seconds(190) }
    let stop = try bench.power(.stop)
    #expect(stop.shortages.map(\.subject) == ["/web"] && stop.shortages[0].advice.contains("start"))
    #expect(try bench.power(.start).status == .success && bench.serving("web") == 2)
  }

  @Test func restartFailsIfAReplicaThatItHasMovedNeverServes() throws {
    try bench.deploy("web", on: [0])
    let report = try bench.run(Request(.power(.restart, [bench.agents[0]]))) {
      $0.marathon.replicated["web"]?.startup = .seconds(100_000)
    }
    #expect(report.status == .timeout && report.firstFailure?.code == .workloadNotBack)
    #expect(report.shortages.first?.advice.contains("logs --app /web") == true)
  }

  @Test func appThatWasFailingBeforeFailsNoCommand() throws {
    try bench.deploy("broken", on: []) { ($0.instances, $0.failsToStart) = (1, true) }
    try bench.power(.stop).check()
    let report = try bench.power(.start)
    #expect(report.status == .success && report.shortages.map(\.subject) == ["/broken"])
  }

  @Test func snapshotAnnouncesItsOutagesAndEndsOnlyOnceTheyAreOver() throws {
    try bench.deploy("web", on: [0, 1]) { $0.startup = .seconds(190) }
    let wanted = bench.wanted
    let plan = try Simulation.run(on: bench.cluster) { cluster in
      let context = cluster.context(of: wanted.spec)
      let snapshots = Snapshots(wanted.spec, keys: wanted.keys, context: context)
      let plan = try await snapshots.create("a", delegate: UnattendedDelegate())
      try await snapshots.awaitHealth(after: plan)
      return plan
    }.value
    #expect(plan.losses.contains { $0.detail.hasPrefix("/web will be down until") })
    #expect(bench.serving("web") == 2)
  }

  @Test func planSetsOutagesApartAndNamesThatOfMarathon() throws {
    try bench.deploy("db", on: [0]) { $0.isResident = true }
    let plan = try bench.plan(Request(.power(.restart, bench.spec.nodes.map(\.name))))
    #expect(
      LossText(plan.losses).planned.drop { $0 != "Outages:" } == [
        "Outages:",
        "  Marathon's API will be down for up to a minute each time that a master goes down",
        "  /db will be down until lxb001 is back: its volumes cannot move",
      ])
  }

  @Test func databaseOnADeadDriveIsNamedByTheRepairByStatusAndByTheNextRepair() throws {
    _ = bench.cluster.change { $0.startResidentApp("db", on: bench.agents[2], writing: "rows") }
    let disk = try bench.node("lxb003").disk
    bench.cluster.powerOff(bench.agents[2])
    bench.cluster.change { world in
      for key in world.pools.keys { world.pools[key]?.volumes[disk.fileName] = nil }
      world.forgetDisk(disk)
    }
    let (wanted, ring) = (bench.wanted, bench.ring)
    let report = try #require(
      Simulation.run(on: bench.cluster) { cluster in
        try await Repair(
          wanted, context: cluster.context(of: wanted.spec), replacesMissingDisks: true
        )
        .run(delegate: UnattendedDelegate(yes: true, ring: ring))
      }.value)
    #expect(report.plan.losses.contains { $0.detail.hasPrefix("/db will stay down") })
    #expect(report.status == .success && report.shortages.map(\.subject) == ["/db"])

    let health = try bench.health()
    #expect(health.summary == "degraded: no agent has the volumes of /db")
    #expect(try bench.statusText().contains("?wipe=true"))
    let current = bench.wanted
    let problems = try Simulation.run(on: bench.cluster) { cluster in
      try await Repair(current, context: cluster.context(of: current.spec)).problems()
    }.value
    #expect(problems?.map(\.kind) == [.persistentVolumeLost])
  }

  // MARK: status

  @Test func appThatCrashesIsAWarningWithItsCauseAndAMetric() throws {
    try bench.deploy("broken", on: []) { ($0.instances, $0.failsToStart) = (1, true) }
    #expect(try bench.health().summary == "healthy, with warnings: /broken is short")
    #expect(try bench.statusText().contains("its last task failed: Command exited with status 1"))
    let labels = #"{cluster="\#(bench.spec.name)",workload="/broken",kind="app"}"#
    let metrics = try metrics()
    #expect(
      metrics.contains("wanted_members\(labels) 1") && metrics.contains("ready_members\(labels) 0"))
    expectError(.timeout, "apps") { try waitForApps(seconds: 30) }
  }

  @Test func appThatIsOnlyStartingIsNoWarningAndWaitAwaitsIt() throws {
    bench.cluster.change {
      $0.deploy(SimulatedApp(instances: 2, startup: .seconds(120)), as: "web")
    }
    #expect(try bench.health().summary == "healthy" && bench.serving("web") == 0)
    try waitForApps(seconds: 600)
    #expect(bench.serving("web") == 2)
  }

  @Test func agentThatIsOutOnPurposeGivesNoAlertItsSample() throws {
    _ = bench.cluster.change { $0.startResidentApp("db", on: bench.agents[1], writing: "rows") }
    try bench.run(Request(.drain([bench.agents[1]], reason: nil))).check()
    try bench.power(.stop, ["lxb002"]).check()
    let samples = try metrics().split(separator: "\n").filter { !$0.hasPrefix("#") }
    #expect(!samples.contains { $0.contains("machine_running") && $0.hasSuffix(" 0.0") })
    #expect(samples.contains { $0.contains("drained_members") && $0.hasSuffix(" 1.0") })
    #expect(try bench.statusText().contains("its volume is on lxb002, which is drained"))
  }

  @Test func drainedAgentWhoseWindowAnOperatorHasErasedIsReported() throws {
    let bench = try Bench.installed(on: DCOSVersion(1, 13, 10))
    let drain = Request(.drain([bench.agents[1]], reason: nil))
    try bench.run(drain).check()
    #expect(try bench.health().isHealthy)
    bench.cluster.change { $0.ensemble.windows = "{}" }
    #expect(try bench.health().summary == "degraded: the drain of lxb002 is unfinished")
    try bench.run(drain).check()
    #expect(try bench.health().isHealthy)
  }
}
