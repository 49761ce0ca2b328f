import ForgeSupport
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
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

/// Tests of health verdicts and drains while Mesos or its schedulers are partly down.
@Suite(.limited(.cpu)) struct MesosFaultTests {
  private func cluster(_ version: DCOSVersion = DCOSVersion(2, 0, 6)) throws -> Bench {
    var spec = Samples.spec
    spec.dcos.version = version
    return try Bench.installed(spec)
  }

  private func status(_ bench: Bench, after time: Duration = .zero) throws -> ClusterHealth {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) { cluster in
      try await cluster.clock.sleep(for: time)
      return await Simulated.status(cluster, wanted.spec, wanted.keys).read()
    }.value
  }

  /// Stops Mesos on two of the three masters.
  private func loseMesosQuorum(_ bench: Bench, leaderSurvives: Bool) throws {
    let masters = bench.spec.nodes(.master)
    let leader = bench.cluster.state.ensemble.mesosLeader
    let survivor = try #require(masters.first { ($0.address == leader) == leaderSurvives })
    for master in masters where master != survivor {
      bench.cluster.plant(.componentFails(master.name, .mesosMaster))
    }
  }

  private func upWithDrain(_ bench: Bench) throws -> RunReport {
    let wanted = bench.wanted.adding("resolvers: [1.1.1.1]")
    return try Simulated.up(on: bench.cluster, wanted: wanted, Request(drains: true)).report
  }

  private func failure(of report: RunReport) throws -> ForgeError {
    let failures = report.records.compactMap(\.failure)
    #expect(failures.count == 1)
    return try #require(failures.first)
  }

  // MARK: verdicts

  @Test(arguments: ["lxzk01", "lxzk02", "lxzk03"])
  func onePoweredOffMasterDegradesTheCluster(_ name: String) throws {
    let bench = try cluster()
    let node = try #require(bench.spec.node(Samples.name(name)))
    let uuid = ClusterIdentity(bench.spec).domainUUID(node)
    _ = try Simulation.run(on: bench.cluster) { try await $0.hypervisor.destroyDomain(uuid: uuid) }
    let health = try status(bench, after: .seconds(180))
    #expect(health.verdict == .degraded, "\(health.summary)")
    let survivors = health.nodes.filter { $0.role == .master && $0.node != node.name }
    #expect(survivors.map { $0[.exhibitor]?.state } == [.warn, .warn])
  }

  @Test func statusOfAnUndisturbedClusterIsHealthyEveryThreeSecondsForAMinute() throws {
    let bench = try cluster()
    for _ in 1...20 { #expect(try status(bench, after: .seconds(3)).verdict == .healthy) }
  }

  @Test(arguments: [false, true])
  func clusterIsDownWhenMesosHasNoQuorum(leaderSurvives: Bool) throws {
    let bench = try cluster()
    try loseMesosQuorum(bench, leaderSurvives: leaderSurvives)
    #expect(try status(bench).verdict == .down)
  }

  // MARK: drains

  @Test func wipeDoesNotTrustTheEmptyAgentListOfAMasterWithoutQuorum() throws {
    let bench = try cluster()
    try loseMesosQuorum(bench, leaderSurvives: false)
    let disk = try bench.node("lxb001").disk
    let report = try bench.wipe(["lxb001"])
    #expect(report.status == .timeout)
    #expect(try bench.node("lxb001").disk == disk)
    #expect(try failure(of: report).observed.contains("has not recovered its registry"))
    let wanted = bench.wanted
    expectError(.step, "the query failed on every master") {
      try Simulation.run(on: bench.cluster) {
        try await MasterQueries(wanted.spec, keys: wanted.keys, context: $0.context()).nodes()
      }
    }
  }

  @Test func wipeNamesTheDisconnectedSchedulerThatBlocksTheDrain() throws {
    let bench = try cluster()
    bench.cluster.plant(.schedulerDisconnected)
    let error = try failure(of: try bench.wipe(["lxb001"]))
    #expect(error.category == .timeout && error.observed.contains("DRAINING"), "\(error)")
    #expect(error.observed.contains("marathon") && error.observed.contains("deactivated"))
    bench.cluster.removeFaults()
    #expect(try bench.up().status == .success)
  }

  @Test func drainStopsWaitingForAMarathonThatWasReplaced() throws {
    let bench = try cluster()
    bench.cluster.plant(.schedulerReplaced)
    let report = try bench.wipe(["lxb001"])
    let record = try #require(report.records.first { $0.failure != nil })
    #expect(record.ended - record.started < .seconds(60))
    #expect(
      record.failure?.next.first?.command?.steps.first?.prefix(3) == [
        "dcos", "service", "shutdown",
      ])
  }

  @Test func wipeErrorSaysTheAgentIsDeactivatedIfMesosLosesItsLeaderDuringTheDrain() throws {
    let bench = try cluster()
    bench.cluster.plant(.schedulerDisconnected)
    for name in ["lxzk01", "lxzk02"] {
      let time = bench.cluster.state.now.sinceStart + .seconds(120)
      bench.cluster.plant(.powersOff(Samples.name(name), at: time))
    }
    let error = try failure(of: try bench.wipe(["lxb001"]))
    #expect(
      error.observed.contains("no leader") && error.observed.contains("is deactivated"), "\(error)")
  }

  @Test func upgradeNamesTheDisconnectedSchedulerThatBlocksTheDrain() throws {
    let bench = try cluster()
    bench.cluster.plant(.schedulerDisconnected)
    let report = try upWithDrain(bench)
    let error = try failure(of: report)
    #expect(error.category == .timeout && error.observed.contains("DRAINING"), "\(error)")
    #expect(error.observed.contains("marathon") && error.advice.contains("deactivated"))
    let record = try #require(report.records.first { $0.failure != nil })
    #expect(record.ended - record.started < bench.spec.limits.join + .seconds(120))
    let warnings = try status(bench).nodes.compactMap { $0[.mesosMaster] }.map(\.evidence)
    #expect(warnings.contains { $0.contains("1 agent is inactive") })
    bench.cluster.removeFaults()
    #expect(try upWithDrain(bench).status == .success)
    #expect(bench.cluster.state.ensemble.drained.isEmpty)
  }

  /// Reactivating an agent that has not reregistered could crash the Mesos leader.
  @Test func agentThatDoesNotReregisterStaysDeactivated() throws {
    let bench = try cluster()
    bench.cluster.plant(.neverRegisters(Samples.name("lxb001")))
    bench.cluster.observe { event, world in
      if case .changed(_, "reactivated") = event.kind { "an agent was reactivated" } else { nil }
    }
    let error = try failure(of: try upWithDrain(bench))
    #expect(error.observed.contains("has not registered"), "\(error)")
    #expect(error.advice.contains("deactivated"))
  }

  @Test func errorOfAFailedAgentUpgradeSaysThatTheAgentIsStillDeactivated() throws {
    let bench = try cluster()
    bench.cluster.plant(.upgradeFails(Samples.name("lxb001"), .start))
    #expect(try failure(of: try upWithDrain(bench)).advice.contains("deactivated"))
  }

  /// The masters run DC/OS 2.0, but the agents run 1.13 because the first one's upgrade failed.
  @Test func wipeDoesNotAskMesosToEmptyAnAgentOlderThanDCOS2() throws {
    var bench = try cluster(DCOSVersion(1, 13, 9))
    bench.spec.dcos.version = DCOSVersion(2, 0, 6)
    bench.cluster.plant(.upgradeFails(Samples.name("lxb001")))
    #expect(try bench.up().status != .success)
    let report = try bench.wipe(["lxb002"], rejoins: true)
    #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
    let drain = try #require(report.records.first { $0.step.id.kind == .drain })
    #expect("\(drain.outcome)".contains("drained, except for 1 task"))
  }

  @Test(arguments: TestSize.every(2, of: [(4, true), (5, false)]))
  func runWarnsThatAnAgentMayDropATaskAfterADrainOnlyBeforeDCOS205(patch: Int, warns: Bool)
    throws
  {
    let bench = try cluster(DCOSVersion(2, 0, patch))
    let warnings = try upWithDrain(bench).records.map { "\($0.outcome)" }
    #expect(warnings.contains { $0.contains("MESOS-10118") } == warns)
  }
}
