import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of the prompts that end DC/OS's start-up waits. The simulation itself ends a run whose
/// prompt comes before its condition, or does harm.
@Suite(.limited(.cpu)) struct PromptTests {
  private static let versions = [DCOSVersion(1, 11, 13), DCOSVersion(2, 0, 6), .init(2, 2, 1)]

  private func newBench(_ version: DCOSVersion, seed: UInt64 = 1, faults: [Fault] = []) -> Bench {
    var spec = Samples.spec
    spec.dcos.version = version
    return Bench(seed: seed, spec: spec, faults: FaultPlan(faults))
  }

  private var refusals: [Fault] { Samples.spec.members.map { .promptsFail($0.name) } }

  @Test(arguments: TestSize.sample(versions)) func firstUpSendsEveryKindOfPromptAndRecordsEach(
    version: DCOSVersion
  )
    throws
  {
    let bench = newBench(version)
    let (report, events) = try Simulated.up(on: bench.cluster, wanted: bench.wanted)
    try report.check()
    #expect(
      Set(bench.prompts.map(\.prompt.action))
        == [.startZooKeeper, .wake, .rewriteResolvConf, .restartMesosDNS])
    let recorded = events.compactMap { event -> String? in
      if case .prompted(let node, let detail) = event.kind { "\(node) \(detail)" } else { nil }
    }
    #expect(recorded.sorted() == bench.prompts.map { "\($0.node) \($0.prompt.summary)" }.sorted())
  }

  enum Work: CaseIterable {
    case start, restart, wipeMaster, wipeAgent, repair, snapshot, upgrade
  }

  private func perform(_ work: Work, on bench: inout Bench) throws -> Duration {
    let began = bench.cluster.state.now
    let (spec, wanted) = (bench.spec, bench.wanted)
    switch work {
    case .start:
      try bench.power(.stop).check()
      try bench.power(.start).check()
    case .restart: try bench.power(.restart, ["lxzk01", "lxzk02", "lxzk03"]).check()
    case .wipeMaster: try bench.wipe(["lxzk02"], rejoins: true).check()
    case .wipeAgent: try bench.wipe(["lxb002"], rejoins: true).check()
    case .repair:
      try bench.power(.stop, ["lxzk02"]).check()
      _ = try Simulation.run(on: bench.cluster) { cluster in
        try await Repair(wanted, context: cluster.context(of: spec))
          .run(delegate: UnattendedDelegate())
      }
    case .snapshot:
      _ = try Simulation.run(on: bench.cluster) { cluster in
        let snapshots = Snapshots(spec, keys: wanted.keys, context: cluster.context(of: spec))
        try await snapshots.create("a")
        try await snapshots.awaitHealth()
      }
    case .upgrade:
      bench.parameter = "resolvers: [1.1.1.1]"
      try bench.up(yes: true).check()
    }
    return bench.cluster.state.now.since(began)
  }

  @Test(arguments: TestSize.only([.start], of: Work.allCases))
  func commandPromptsAndSucceedsAlsoIfEveryPromptIsRefused(
    work: Work
  ) throws {
    var prompted = try Bench.installed(on: DCOSVersion(2, 2, 1))
    var refused = try Bench.installed(on: DCOSVersion(2, 2, 1))
    for fault in refusals { refused.cluster.plant(fault) }
    #expect(try perform(work, on: &prompted) < perform(work, on: &refused))
    let sent = Dictionary(grouping: refused.prompts) { "\($0.node) \($0.prompt.summary)" }
    #expect(!sent.isEmpty && sent.values.allSatisfy { $0.count <= $0[0].prompt.limit })
  }

  @Test(arguments: TestSize.only([.repair], of: [Work.restart, .wipeMaster, .repair, .upgrade]))
  func mesosDNSIsNotRestartedWhileAgentsRun(work: Work) throws {
    var bench = try Bench.installed(on: DCOSVersion(1, 11, 13))
    _ = try perform(work, on: &bench)
    #expect(!bench.prompts.contains { $0.prompt.action == .restartMesosDNS })
  }

  @Test func mastersThatReturnWithoutTheirAgentsHavingStoppedKeepMesosDNSRunning() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    bench.cluster.change { world in
      for node in world.nodes where node.installedRole == .master { world.powerOff(node.disk) }
    }
    try bench.power(.start).check()
    #expect(
      Set(bench.prompts.map(\.prompt.action)) == [.startZooKeeper, .wake, .rewriteResolvConf])
  }

  @Test func masterWithoutDataIsNotPromptedWhileOneWithDataIsDown() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    let down = try bench.node("lxzk03").disk
    bench.cluster.change { $0.setOutage(.stopped, of: "dcos-exhibitor.service", on: down) }
    let disk = try bench.node("lxzk02").disk
    bench.cluster.change { world in
      world.powerOff(disk)
      world.machines[disk]?.data = SimulatedData(content: "")
    }
    _ = try? bench.power(.start, ["lxzk02"])
    #expect(try bench.node("lxzk02").isUp && bench.cluster.state.violation == nil)
    #expect(!bench.prompts.contains { $0.prompt.action == .startZooKeeper })
  }

  @Test func nodeWhoseWatchKeepsFailingIsLeftAloneAndTheJournalSaysSo() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.power(.stop).check()
    let (wanted, events, watches) = (bench.wanted, EventLog(), Locked(0))
    try Simulation.run(on: bench.cluster) { cluster in
      var context = cluster.context(events, of: wanted.spec)
      context.shell = AnsweringShell(base: context.shell) { node, task in
        guard task is PromptRequest, node == Samples.name("lxzk02") else { return nil }
        watches.withLock { $0 += 1 }
        return ""
      }
      return try await Workflow(
        .start, wanted.spec.nodes, of: wanted.spec, keys: wanted.keys, context: context
      ).run()
    }.value.check()
    let ends = events.all.count {
      $0.kind == .prompted(Samples.name("lxzk02"), detail: "no more prompts: the watch ended early")
    }
    #expect(ends == 1 && watches.withLock(\.self) == 3)
  }

  @Test func exhibitorWithASharedBackendIsNeverPrompted() throws {
    let bench = newBench(DCOSVersion(2, 2, 1), faults: [.sharedExhibitorBackend])
    try bench.up().check()
    let actions = bench.prompts.map(\.prompt.action)
    #expect(actions.contains(.wake) && !actions.contains(.startZooKeeper))
  }

  @Test func unitThatReallyFailsIsWokenTwiceAndThenNamed() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    bench.cluster.takeDown("dcos-metronome.service", on: Samples.name("lxzk02"), as: .broken)
    let error = try #require(bench.up().firstFailure)
    #expect(error.subject == "lxzk02" && error.observed.contains("dcos-metronome.service"))
    #expect(
      bench.prompts.map(\.prompt.summary) == (0..<2).map { _ in "woke dcos-metronome.service" })
  }

  @Test(
    arguments: TestSize.sample([
      ("dcos-metronome.service", UnitOutage.Kind.stopped), ("dcos-etcd.service", .broken),
      ("dcos-cockroach.service", .broken),
    ]))
  func stoppedUnitsAndTheDatabasesAreLeftAlone(unit: String, kind: UnitOutage.Kind) throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    bench.cluster.takeDown(unit, on: Samples.name("lxzk02"), as: kind)
    #expect(try bench.up().firstFailure != nil && bench.prompts.isEmpty)
  }

  @Test func inspectingCommandsAndAnUpOfAHealthyClusterNeverWatchForPrompts() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.up().check()
    bench.cluster.change { world in
      for node in world.nodes where node.installedRole == .master { world.reboot(node.disk) }
    }
    let (spec, keys) = (bench.spec, bench.wanted.keys)
    _ = try Simulation.run(on: bench.cluster) { cluster in
      let context = cluster.context(of: spec)
      _ = await Status(spec, keys: keys, context: context).read()
      _ = await Diagnose(spec, keys: keys, context: context, redaction: Redaction()).run()
      _ = try await Wait(spec, keys: keys, context: context).until(.healthy, within: .seconds(900))
      { _ in }
    }
    #expect(
      !bench.cluster.state.trace.contains {
        if case .taskStarted(_, is PromptRequest) = $0.kind { true } else { false }
      })
  }

  /// Interrupts `start` at each of its prompts, and requires the next one to finish the work.
  @Test(arguments: TestSize.sample(versions), ["kill", "reboot", "power cut"])
  func startRecoversFromAnAccidentAtAnyPrompt(version: DCOSVersion, accident: String) throws {
    let first = try Bench.installed(on: version)
    try first.power(.stop).check()
    let stopped = first.cluster.state
    func copy() -> Bench {
      Bench(SimulatedCluster(beginningWith: stopped, seed: 1, faults: .none), spec: first.spec)
    }
    let undisturbed = copy()
    try undisturbed.power(.start).check()
    try #require(undisturbed.prompts.count > 20)
    let prompts = undisturbed.prompts
    for (node, prompt, moment) in TestSize.only([prompts[prompts.count / 2]], of: prompts) {
      let bench = copy()
      let (spec, keys) = (bench.spec, bench.wanted.keys)
      _ = try? Simulation.run(on: bench.cluster) { cluster in
        async let _: Void = {
          try await cluster.clock.sleep(until: moment.advanced(by: .milliseconds(1)))
          cluster.change { world in
            guard let disk = world.node(node)?.disk else { return }
            switch accident {
            case "kill": world.killRun()
            case "reboot": world.reboot(disk)
            default: world.powerOff(disk)
            }
          }
        }()
        return try await Workflow(
          .start, spec.nodes, of: spec, keys: keys, context: cluster.context(of: spec)
        ).run()
      }
      #expect(bench.cluster.state.violation == nil, "\(node) \(prompt.summary)")
      #expect(try bench.power(.start).firstFailure == nil, "\(node) \(prompt.summary)")
    }
  }

  @Test func agentsAreInstalledBeforeExhibitorsFirstPollButAfterTheQuorumGate() throws {
    var timings = SimulationTimings()
    timings.install = .seconds(20)...(.seconds(20))
    timings.election = .seconds(2)...(.seconds(2))
    timings.follow = .seconds(1)...(.seconds(1))
    let bench = Bench(SimulatedCluster(seed: 1, timings: timings), spec: Samples.spec)
    let report = try bench.up()
    try report.check()
    let gate = try #require(report.records.first { $0.step.id.kind == .quorum })
    #expect(gate.ended - gate.started < .seconds(15))
  }

  @Test(arguments: DCOSVersion.newest, [NodeRole.master, .agent, .publicAgent])
  func everyPromptHasAConditionAndNoneConcernsADatabase(version: DCOSVersion, role: NodeRole) {
    let prompts = StartupPrompt.list(
      for: role, version, in: .init(masters: 3, isNewEnsemble: true, startsAllAgents: true))
    #expect(prompts.count > 3 && prompts.allSatisfy { !$0.conditions.isEmpty })
    #expect(!prompts.contains { $0.unit.contains("etcd") || $0.unit.contains("cockroach") })
  }
}

extension Bench {
  /// The prompts that the nodes have sent since the simulation began.
  var prompts: [(node: NodeName, prompt: StartupPrompt, moment: Moment)] {
    cluster.state.trace.compactMap {
      if case .prompted(let node, let prompt) = $0.kind { (node, prompt, $0.moment) } else { nil }
    }
  }
}
