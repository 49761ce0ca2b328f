import Dispatch
import FoundationEssentials
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorld

/// Tests that simulate each fault that can hit a run. The next `up` must succeed, and `destroy`
/// must leave nothing behind. Each set of faults is sampled unless `DCOSFORGE_EXHAUSTIVE` is set.
@Suite(.limited(.cpu)) struct ExhaustiveTests {
  /// The number of cases sampled from each set of faults.
  private static let sample = min(5, TestSize.seeds(default: 1))
  /// The work of one CPU in an optimized build. A larger set is always sampled.
  private static let awaitsInHalfAnHour = 33_000_000

  /// A cluster of a bootstrap node, three masters and one agent.
  private static let rehearsal: Rehearsal = {
    var spec = Samples.spec
    spec.nodes.removeAll { $0.name.description > "lxb001" && $0.role == .agent }
    // The agent gets a different disk size, so the prepared layer that `up` builds for it does not
    // fit a master. Wiping a master therefore has to build another layer.
    spec.nodes[4].size.disk = .gibibytes(99)
    return Rehearsal(spec)
  }()

  private static let healthyCluster = rehearsal.healthyCluster()

  /// The command into which faults are injected. `up` starts from nothing, and the others start
  /// from a healthy cluster. `wipe` uses `--rejoin` on a master and an agent, and `repair` starts a
  /// master that is off.
  enum Subject: String, CaseIterable, Sendable {
    case up, wipe, repair, upgrade, destroy

    /// The commands that have journal records and node commands at which to inject faults.
    static let journaled: [Self] = [.up, .wipe, .repair, .upgrade]
    static let creatingVolumes: [Self] = [.up, .wipe]

    func scenario(
      faults: FaultPlan = .none, _ interruption: Scenario.Interruption? = nil
    ) -> Scenario {
      var scenario =
        switch self {
        case .up: Scenario(seed: 77)
        case .wipe:
          Scenario(
            seed: 77, .wipe([Samples.name("lxzk01"), Samples.name("lxb001")], rejoins: true),
            of: .healthy)
        case .repair:
          Scenario(
            seed: 77, .repair, of: .healthy,
            faults: [.powersOff(Samples.name("lxzk02"), at: .zero)])
        case .upgrade: Scenario(seed: 77, .upgrade(isRelease: true), of: .healthy)
        case .destroy: Scenario(seed: 77, .destroy, of: .healthy)
        }
      scenario.faults.faults += faults.faults
      scenario.interruption = interruption
      return scenario
    }

    /// The least numbers of fault injection points in the fault-free run. A drop would silently
    /// reduce the number of test cases.
    var minimumCounts: (calls: Int, changes: Int, records: Int, awaits: Int) {
      switch self {
      case .up: (200, 50, 40, 1800)
      case .wipe: (180, 50, 40, 1800)
      case .repair: (30, 1, 10, 600)
      case .upgrade: (50, 9, 20, 1000)
      case .destroy: (15, 11, 0, 25)
      }
    }

    /// The run without faults, which determines the points at which a fault can be injected.
    var reference: Reference { Self.references[self] ?? Reference(self) }

    private static let references = Dictionary(
      uniqueKeysWithValues: allCases.map { ($0, Reference($0)) })
  }

  struct Reference: Sendable {
    let simulationRun: SimulationRun
    let world: SimulatedWorld

    init(_ subject: Subject) {
      var driver = ExhaustiveTests.driver(subject.scenario())
      driver.runScenarioCommand()
      simulationRun = driver.simulationRun
      world = driver.cluster.state
    }
  }

  private static func driver(_ scenario: Scenario) -> SimulationDriver {
    SimulationDriver(rehearsal, scenario, healthyCluster)
  }

  /// Returns how the cluster fails to recover from the scenario, or nil if it recovers.
  private static func failure(of scenario: Scenario) -> String? {
    var driver = driver(scenario)
    driver.shortRun()
    let run = driver.simulationRun
    let faults = "\(scenario.faults.faults.map(\.phrase)) \(scenario.interruption?.phrase ?? "")"
    if let violation = run.violation { return "\(faults): \(violation)" }
    let wipesAll = run.commandRuns.contains { $0.command.hasPrefix("wipe --all") }
    guard wipesAll, scenario.interruption != nil else { return nil }
    return "\(faults): an interruption has made `wipe --all` necessary"
  }

  private func expectRecovery(
    _ set: String, _ scenarios: [Scenario], awaitsEach: Int = 0,
    _ location: SourceLocation = #_sourceLocation
  ) {
    let step =
      TestSize.isExhaustive
      ? 1 + scenarios.count * awaitsEach / Self.awaitsInHalfAnHour
      : max(1, scenarios.count / Self.sample)
    // Start each set of faults at a different offset, so that the sets do not all inject their
    // sampled faults at the same moments of the simulated command.
    let first = set.utf8.reduce(Int(TestSize.sampleSeed)) { $0 + Int($1) } % step
    let chosen = stride(from: first, to: scenarios.count, by: step).map { scenarios[$0] }
    // One set can have 10,000 scenarios, so a CPU for each set would leave the others idle.
    let failures = Locked<[String]>([])
    DispatchQueue.concurrentPerform(iterations: chosen.count) { index in
      guard let failure = Self.failure(of: chosen[index]) else { return }
      failures.withLock { $0.append(failure) }
    }
    for failure in failures.withLock({ $0 }) {
      Issue.record("\(failure)", sourceLocation: location)
    }
    #expect(!chosen.isEmpty, sourceLocation: location)
    print(
      "exhaustive: \(set): tried \(chosen.count) of \(scenarios.count), seed \(TestSize.sampleSeed)"
    )
  }

  @Test(arguments: Subject.allCases) func everyCommandSucceedsWhenNoFaultIsInjected(
    subject: Subject
  ) {
    let simulationRun = subject.reference.simulationRun
    #expect(simulationRun.violation == nil && simulationRun.commandRuns.map(\.succeeded) == [true])
  }

  @Test(arguments: TestSize.only([.wipe], of: Subject.allCases), TestSize.sample([false, true]))
  func clusterRecoversAfterAnyHypervisorCallFails(subject: Subject, afterEffect: Bool) {
    let calls = subject.reference.world.hypervisorCalls
    #expect(calls >= subject.minimumCounts.calls)
    expectRecovery(
      "\(subject): a hypervisor call fails \(afterEffect ? "after" : "before") its effect",
      (1...calls).map {
        subject.scenario(faults: [.hypervisorCall($0, afterEffect: afterEffect)])
      })
  }

  @Test(arguments: TestSize.only([.up], of: Subject.journaled))
  func clusterRecoversAfterAnyCommandOrTransferIsDropped(
    subject: Subject
  ) {
    let scenarios = subject.reference.world.nodes.flatMap { node in
      (1...max(1, node.commandCount)).map {
        subject.scenario(faults: [.connectionDropped(node.name, atCommand: $0)])
      }
    }
    #expect(scenarios.count > 30)
    expectRecovery("\(subject): a command or transfer drops", scenarios)
  }

  @Test(arguments: TestSize.only([.up], of: Subject.creatingVolumes))
  func clusterRecoversAfterTheDiskIsFullAtAnyVolumeCreation(
    subject: Subject
  ) {
    let volumes = subject.reference.world.volumesMade
    #expect(volumes > 1)
    expectRecovery(
      "\(subject): the disk is full",
      (1...volumes).map { subject.scenario(faults: [.diskFull(atVolume: $0)]) })
  }

  /// `up` and `wipe` both build a prepared layer and stage packages, so power cuts hit those too.
  @Test(
    arguments: TestSize.sample(Subject.creatingVolumes),
    TestSize.sample(["lxzk01", "lxzk02", "lxb001"]))
  func clusterRecoversAfterANodeLosesPowerAtAnyTime(subject: Subject, node: String) throws {
    let run = try #require(subject.reference.simulationRun.commandRuns.first)
    let kinds = Set(run.report?.records.map(\.step.id.kind) ?? [])
    #expect(kinds.isSuperset(of: [.preparedLayer, .stagePackages]))
    expectRecovery(
      "\(subject): \(node) loses its power",
      (0..<100).map {
        subject.scenario(faults: [.powersOff(Samples.name(node), at: run.elapsed * $0 / 100)])
      })
  }

  @Test func wipeOfAMasterRecoversWhenAnotherMasterLosesPowerAroundTheQuorumCheck() {
    expectRecovery(
      "wipe: a master loses its power around the guard",
      stride(from: 8000, to: 16_000, by: 250).map {
        Subject.wipe.scenario(faults: [.powersOff(Samples.name("lxzk02"), at: .milliseconds($0))])
      })
  }

  @Test(arguments: TestSize.only([.up, .destroy], of: Subject.allCases))
  func clusterRecoversWhenARunIsKilledAfterAnyChangeToAHypervisorOrNode(
    subject: Subject
  ) throws {
    let changes = try #require(subject.reference.simulationRun.commandRuns.first?.changes)
    #expect(changes >= subject.minimumCounts.changes)
    expectRecovery(
      "\(subject): a kill after a change",
      (1...changes).map { subject.scenario(.killAtChange($0)) })
  }

  @Test(arguments: TestSize.only([.upgrade], of: Subject.allCases))
  func clusterRecoversAfterARunIsKilledAtAnyAwait(
    subject: Subject
  ) throws {
    let jobs = try #require(subject.reference.simulationRun.commandRuns.first?.jobs)
    #expect(jobs >= subject.minimumCounts.awaits)
    expectRecovery(
      "\(subject): a kill at an await", (1...jobs).map { subject.scenario(.killAtJob($0)) },
      awaitsEach: jobs)
  }

  @Test(arguments: TestSize.only([.repair], of: Subject.journaled))
  func clusterRecoversAfterARunIsKilledAtAnyJournalRecord(
    subject: Subject
  ) throws {
    expectRecovery(
      "\(subject): a kill after a record", try atEveryRecord(subject) { .killAtRecord($0) })
  }

  @Test(arguments: TestSize.only([.up], of: Subject.journaled))
  func clusterRecoversAfterAFirstCtrlCAtAnyJournalRecord(
    subject: Subject
  ) throws {
    expectRecovery(
      "\(subject): the first Ctrl-C at a record", try atEveryRecord(subject) { .stopAtRecord($0) })
  }

  @Test(arguments: TestSize.only([.wipe], of: Subject.journaled))
  func clusterRecoversAfterASecondCtrlCAtAnyJournalRecord(
    subject: Subject
  ) throws {
    expectRecovery(
      "\(subject): the second Ctrl-C at a record",
      try atEveryRecord(subject) { .cancelAtRecord($0) })
  }

  private func atEveryRecord(
    _ subject: Subject, _ interruption: (Int) -> Scenario.Interruption
  ) throws -> [Scenario] {
    let records = try #require(subject.reference.simulationRun.commandRuns.first?.records)
    #expect(records >= subject.minimumCounts.records)
    return (1...records).map { subject.scenario(interruption($0)) }
  }
}

extension SimulationDriver {
  /// Runs the command, brings the cluster up without faults, destroys it, and checks for leftovers.
  fileprivate mutating func shortRun() {
    act()
    cluster.removeFaults()
    // An interrupted `destroy` may leave the disk of only one master, which requires a `repair`.
    if case .destroy = simulationRun.scenario.act {
      up()
      if case .threw(let error)? = simulationRun.commandRuns.last?.ending,
        error.code == .majorityLost
      {
        repair(interruptedBy: nil)
      }
    }
    if !isUp { upWithoutFaults() }
    destroy(killedAfter: nil)
    if simulationRun.violation == nil { simulationRun.violation = invariants.leftovers(cluster) }
    close()
  }
}
