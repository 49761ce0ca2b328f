import FoundationEssentials
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct UpTests {
  private func isStepStart(_ kind: StepKind, _ event: Event) -> Bool {
    if case .stepStarted(let id, _, _, _) = event.kind { id.kind == kind } else { false }
  }

  @Test func upCreatesSevenNodesAndInstallsAgentsAfterTheQuorumIsVerified() throws {
    let (report, events) = try Simulated.up(on: SimulatedCluster(seed: 1))
    #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
    #expect(report.records.count == report.plan.steps.count)
    let gate = try #require(
      events.firstIndex { if case .gateOpened = $0.kind { true } else { false } })
    let firstAgent = try #require(events.firstIndex { isStepStart(.installAgent, $0) })
    #expect(gate < firstAgent)
  }

  @Test func eachAgentOfALargeClusterIsPolledLessOftenWhileItJoins() throws {
    func queriesPerAgent(agents: Int) throws -> Int {
      var spec = Samples.cluster(masters: 1, agents: agents, publicAgents: 0)
      spec.hypervisors[0].allowsOvercommit = true
      let names = Set(spec.nodes(.agent).map(\.name))
      let bench = Bench(seed: 1, spec: spec)
      let queries = Locked(0)
      bench.cluster.observe { event, _ in
        if case .taskFinished(let node, "ask", _) = event.kind, names.contains(node) {
          queries.withLock { $0 += 1 }
        }
        return nil
      }
      #expect(try bench.up().status == .success)
      return queries.withLock { $0 } / agents
    }
    #expect(try queriesPerAgent(agents: 30) < queriesPerAgent(agents: 3) * 2 / 3)
  }

  @Test func secondUpChangesNothing() throws {
    let cluster = try SimulatedCluster.installed()
    let before = cluster.state.changes
    let (report, _) = try Simulated.up(on: cluster)
    #expect(report.status == .success)
    #expect(!report.plan.hasChanges)
    #expect(cluster.state.changes == before)
  }

  /// `DCOSFORGE_SEEDS` sets the number of seeds to try. `make test-simulation` tries 1,000.
  @Test func noAgentIsInstalledBeforeTheQuorumIsVerifiedDespiteTransientFaults() throws {
    let nodes = Samples.spec.nodes.map(\.name)
    for seed in 0..<UInt64(Simulated.seeds) {
      let cluster = SimulatedCluster(
        seed: seed, faults: .transient(seed: seed, nodes: nodes))
      let invariant = AgentInvariant()
      cluster.observe { event, _ in invariant.violation(event) }
      let events = EventLog { if case .gateOpened = $0.kind { invariant.open() } }
      let outcome = try Simulation.run(on: cluster) { cluster in
        try await Workflow(Request(), Samples.wanted(), context: cluster.context(events)).run()
      }
      #expect(
        outcome.value.status == .success,
        "seed \(seed): \(outcome.value.records.compactMap(\.failure))")
    }
  }

  @Test func invariantDetectsAnAgentInstalledBeforeTheQuorumIsVerified() throws {
    let cluster = SimulatedCluster(seed: 3)
    let invariant = AgentInvariant()
    cluster.observe { event, _ in invariant.violation(event) }
    #expect(throws: Simulation.Failure.self) {
      // Nothing tells `invariant` that the ZooKeeper quorum was verified, so it must report the
      // first agent installation as too early.
      try Simulation.run(on: cluster) { cluster in
        try await Workflow(Request(), Samples.wanted(), context: cluster.context()).run()
      }
    }
  }

  /// While `up` waits, it polls mainly the unhealthy node, and the polling interval must not grow
  /// with the length of the wait.
  @Test(arguments: TestSize.every(4, of: [100, 600, 607, 614, 621, 628]))
  func upFinishesWithinSecondsOfTheLastNodeBecomingHealthy(_ seconds: Int) throws {
    let cluster = try SimulatedCluster.installed()
    let ill = Samples.name("lxb002")
    let fault = Fault.componentFails(ill, .mesosAgent)
    cluster.plant(fault)
    let asked = Locked<[NodeName: Int]>([:])
    cluster.observe { event, _ in
      if case .taskStarted(let node, is HealthRequest) = event.kind {
        asked.withLock { $0[node, default: 0] += 1 }
      }
      return nil
    }
    let took = try Simulation.run(on: cluster) { cluster in
      async let report = Workflow(Request(), Samples.wanted(), context: cluster.context()).run()
      try await cluster.clock.sleep(for: .seconds(seconds))
      cluster.remove(fault)
      let repaired = cluster.clock.now
      #expect(try await report.status == .success)
      return cluster.clock.now.since(repaired)
    }.value
    #expect(took <= .seconds(12))
    let counts = asked.withLock(\.self)
    #expect(counts[ill, default: 0] >= seconds / 12)
    // The Mesos leader is polled too, because only the leader knows when the agent has registered.
    let address = cluster.state.ensemble.mesosLeader
    let leader = try #require(Samples.spec.nodes.first { $0.address == address }).name
    #expect(counts[leader, default: 0] >= seconds / 12)
    // The other nodes are queried once at the start, once at the end, and every two minutes in
    // between.
    #expect(counts.count == 7)
    let others = counts.filter { $0.key != ill && $0.key != leader }
    #expect(others.values.allSatisfy { $0 <= 2 + seconds / 120 })
  }

  /// Every exchange with a node takes 70 seconds.
  @Test(arguments: [10, 400]) func planReadsSlowNodesOnlyIfTheResponseTimeoutIsLongEnough(
    _ seconds: Int
  ) throws {
    var world = try InstalledWorlds.world()
    world.timings.exchange = .seconds(70)...(.seconds(70))
    let cluster = SimulatedCluster(beginningWith: world, seed: 13, faults: .none)
    var wanted = Samples.wanted()
    wanted.spec.limits.answer = .seconds(seconds)
    let plan = try Simulation.run(on: cluster) { [wanted] cluster in
      try await Workflow(Request(), wanted, context: cluster.context()).plan()
    }.value
    #expect(plan.unseen.count == (seconds == 10 ? 7 : 0), "\(plan.unseen)")
    guard seconds > 10 else { return }
    let report = try Simulated.up(on: cluster, wanted: wanted).report
    #expect(report.status == .success && !report.plan.hasChanges)
  }

  @Test func upSucceedsOnSlowNodesWithARaisedResponseTimeout() throws {
    let made = SimulatedCluster(seed: 13)
    _ = try Simulated.up(on: made, until: .machines)
    var world = made.state
    world.timings.exchange = .seconds(35)...(.seconds(35))
    var wanted = Samples.wanted()
    wanted.spec.limits.answer = .seconds(120)
    let cluster = SimulatedCluster(beginningWith: world, seed: 13, faults: .none)
    let report = try Simulated.up(on: cluster, wanted: wanted).report
    #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
  }

  @Test func upTimesOutWhenNodeChecksHang() throws {
    let hung = #"{"record":"checks","status":124,"text":"","error":""}"#
    let cluster = SimulatedCluster(
      seed: 14, faults: [.reports(Samples.name("lxb002"), record: "checks", json: hung)])
    let report = try Simulated.up(on: cluster).report
    #expect(report.status == .timeout)
    let failure = try #require(report.records.compactMap(\.failure).first)
    #expect(failure.observed.contains("node-checks on lxb002: timed out; set limits.answer"))
  }

  @Test func noAgentIsInstalledWhileAMastersPortsAreBlocked() throws {
    let blocked = Samples.name("lxzk02")
    let cluster = SimulatedCluster(seed: 5, faults: [.portsBlocked(blocked)])
    let (report, events) = try Simulated.up(on: cluster)
    #expect(report.status == .timeout)
    let gate = try #require(report.records.first { $0.step.id == StepID(.quorum) })
    #expect(gate.failure?.subject == "lxzk02")
    #expect(!events.contains { isStepStart(.installAgent, $0) })
    for agent in Samples.spec.nodes(.agent) {
      let record = report.records.first { $0.step.id == StepID(.installAgent, agent.name) }
      guard case .skipped(let because, _) = record?.outcome else {
        Issue.record("\(agent.name) was not skipped")
        continue
      }
      #expect(because == StepID(.quorum))
    }
    cluster.remove(.portsBlocked(blocked))
    #expect(try Simulated.up(on: cluster).report.status == .success)
  }

  @Test func preflightFailuresOfAllNodesAreShownInOneTable() throws {
    let check = "Docker is running"
    let cluster = SimulatedCluster(
      seed: 8,
      faults: [
        .preflightFails(Samples.name("lxzk02"), check: check),
        .preflightFails(Samples.name("lxb001"), check: check),
      ])
    let (report, events) = try Simulated.up(on: cluster)
    #expect(report.status == .step)
    // A failure that only the operator can fix is not retried.
    #expect(events.count { isStepStart(.preflight, $0) } == 6)
    #expect(!events.contains { isStepStart(.installMaster, $0) })
    let lines = RunSummary(Samples.spec, report).lines
    let head = try #require(lines.firstIndex { $0.hasPrefix("NODE           FAILED ") })
    #expect(lines[head + 1].hasPrefix("lxb001,lxzk02  Docker is running"))
    #expect(lines[head + 2].hasPrefix("→ fix these"))
  }

  @Test func vmThatNeverBootsBlocksOnlyTheStepsThatDependOnIt() throws {
    let cluster = SimulatedCluster(seed: 6, faults: [.neverBoots(Samples.name("lxb003"))])
    let (report, _) = try Simulated.up(on: cluster)
    #expect(report.status == .timeout)
    func outcome(_ kind: StepKind, _ node: String) -> StepOutcome? {
      report.records.first { $0.step.id == StepID(kind, Samples.name(node)) }?.outcome
    }
    guard case .failed = outcome(.reachable, "lxb003"), case .skipped = outcome(.join, "lxb003"),
      case .unchanged = outcome(.join, "lxb001"), case .unchanged = outcome(.join, "lxb002")
    else {
      Issue.record("\(report.records.map { ($0.step.id, $0.outcome) })")
      return
    }
  }

  @Test func wrongHostKeyFailsWithoutWaitingForTheBootTimeout() throws {
    let cluster = SimulatedCluster(seed: 7, faults: [.wrongHostKey(Samples.name("lxzk01"))])
    let (report, _) = try Simulated.up(on: cluster)
    #expect(report.status == .unreachable)
    let failed = try #require(report.records.first { $0.failure != nil })
    #expect(failed.step.id == StepID(.reachable, Samples.name("lxzk01")))
    #expect(failed.ended - failed.started < .seconds(300))
  }

  @Test(arguments: TestSize.sample(Stage.allCases))
  func upContinuesFromARunThatStoppedAfterAnyPhase(_ stage: Stage) throws {
    let cluster = SimulatedCluster(seed: 8)
    let (report, _) = try Simulated.up(on: cluster, until: stage)
    #expect(report.status == .success)
    #expect(try Simulated.up(on: cluster).report.status == .success)
  }

  @Test func upResumesAfterBeingKilledAfterAnyChangeToAHypervisorOrNode() throws {
    let reference = SimulatedCluster(seed: 9)
    _ = try Simulated.up(on: reference)
    let total = reference.state.changes
    #expect(total > 50)
    for point in TestSize.sample(1..<total) {
      let cluster = SimulatedCluster(seed: 9)
      #expect(throws: Simulation.Failure.self) {
        try Simulated.up(on: cluster, killAtChanges: point)
      }
      let (report, _) = try Simulated.up(on: cluster)
      #expect(
        report.status == .success,
        "killed at \(point): \(report.records.compactMap(\.failure)) \(report.plan.refusals)")
    }
  }

  /// A VM whose first boot was interrupted is recreated. One that has responded is only started.
  @Test func upRecoversFromAPowerCutAtAnyPoint() throws {
    let reference = SimulatedCluster(seed: 11)
    _ = try Simulated.up(on: reference)
    func cutPower(at point: Int) -> (cluster: SimulatedCluster, torn: [NodeSpec]) {
      let cluster = SimulatedCluster(seed: 11)
      #expect(throws: Simulation.Failure.self) {
        try Simulated.up(on: cluster, killAtChanges: point)
      }
      for node in Samples.spec.nodes { cluster.powerOff(node.name) }
      return (
        cluster,
        Samples.spec.nodes.filter { cluster.state.node($0.name)?.hasInterruptedFirstBoot == true }
      )
    }
    let points = stride(from: 1, to: reference.state.changes, by: 7)
    // Always test one power loss while the VMs first boot, which a small sample of moments could
    // miss.
    let whileBooting = points.first { cutPower(at: $0).torn.count > 1 }
    for point in [try #require(whileBooting)] + TestSize.sample(points) {
      let (cluster, torn) = cutPower(at: point)
      let (report, _) = try Simulated.up(on: cluster)
      #expect(
        report.status == .success,
        "cut at \(point): \(report.records.compactMap(\.failure)) \(report.plan.refusals)")
      for node in torn { #expect(cluster.state.node(node.name)?.boots == 1) }
    }
  }

  /// Ctrl-C comes at the moment the quorum is verified, before any agent is installed.
  @Test func noStepStartsAfterAnInterrupt() throws {
    let stop = StopSignal()
    let events = EventLog { if case .gateOpened = $0.kind { stop.raise() } }
    let report = try Simulation.run(on: SimulatedCluster(seed: 12)) { cluster in
      var context = cluster.context(events)
      context.stop = stop
      return try await Workflow(Request(), Samples.wanted(), context: context).run()
    }.value
    #expect(report.status == .interrupted)
    let gate = try #require(
      events.all.firstIndex { if case .gateOpened = $0.kind { true } else { false } })
    #expect(
      !events.all[gate...].contains {
        if case .stepStarted = $0.kind { true } else { false }
      })
  }

  @Test func sameSeedProducesTheSameEvents() throws {
    func trace(_ seed: UInt64) throws -> [Event] {
      try Simulated.up(on: SimulatedCluster(seed: seed)).events
    }
    #expect(try trace(11) == trace(11))
    #expect(try trace(11) != trace(12))
  }
}

/// A check that no agent's installation starts before the verified quorum is recorded.
final class AgentInvariant: Sendable {
  private let isOpen = Locked(false)

  func open() { isOpen.withLock { $0 = true } }

  func violation(_ event: WorldEvent) -> String? {
    guard case .taskStarted(let node, let task as InstallRequest) = event.kind,
      task.installation.role.isAgent, !isOpen.withLock({ $0 })
    else { return nil }
    return "agent \(node) is installed before the quorum is proved"
  }
}

extension FaultPlan {
  /// Returns up to four random faults that end by themselves, so a run that retries survives.
  fileprivate static func transient(seed: UInt64, nodes: [NodeName]) -> FaultPlan {
    var draw = SeededGenerator(seed: seed, stream: "faults")
    guard !nodes.isEmpty else { return .none }
    let faults = (0..<draw.index(below: 5)).map { _ -> Fault in
      let node = nodes[draw.index(below: nodes.count)]
      return switch draw.index(below: 9) {
      case 0: .hypervisorCall(1 + draw.index(below: 60), afterEffect: draw.chance(percent: 50))
      case 1: .uploadCut(1 + draw.index(below: nodes.count + 1))
      case 2: .connectionRefused(node, times: 1 + draw.index(below: 2))
      case 3: .connectionDropped(node, atCommand: 1 + draw.index(below: 20))
      case 4: .slowBoot(node, by: draw.duration(in: .seconds(5)...(.seconds(60))))
      case 5: .prerequisiteFails(node, times: 1)
      case 6: .twoLeaders(lasting: draw.duration(in: .seconds(1)...(.seconds(20))))
      case 7: .exhibitorDisagrees(lasting: draw.duration(in: .seconds(5)...(.seconds(60))))
      default: .leaderFlaps(times: 1 + draw.index(below: 2), after: .seconds(3))
      }
    }
    return FaultPlan(faults)
  }
}
