import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Regression tests of scenarios that have exposed invariant violations.
@Suite(.limited(.cpu)) struct RehearsalSeedTests {
  @Test func wipeOfAllNodesThatIsCanceledBeforeItsFirstStepChangesNothing() {
    let all = Samples.spec.nodes.map(\.name)
    let simulationRun = Simulated.rehearsal.simulate(
      Scenario(
        seed: 1019, .wipe(all, rejoins: false), of: .healthy, interruption: .cancelAtRecord(4)))
    #expect(simulationRun.violation == nil)
    #expect(simulationRun.commandRuns.first?.changes == 0)
    #expect(simulationRun.commandRuns[1].succeeded)
  }

  /// The power cut falls between a master's check of the served files and the start of its
  /// installation, which must then fail instead of continuing without a configuration.
  @Test func upRecoversWhenTheBootstrapNodeLosesPowerAsAnInstallStarts() throws {
    let bootstrap = Samples.name("lxcm02")
    let masters = Samples.spec.nodes(.master).map(\.name)
    let starts = Locked<[NodeName: Duration]>([:])
    var undisturbed = SimulationDriver(Simulated.rehearsal, Scenario(seed: 7131))
    undisturbed.cluster.observe { event, _ in
      if case .dcos(let node, .installing) = event.kind {
        starts.withLock { $0[node] = event.moment.sinceStart }
      }
      return nil
    }
    undisturbed.runScenarioCommand()
    let times = starts.withLock { $0 }
    for master in TestSize.sample(masters) {
      let start = try #require(times[master])
      for lead in TestSize.sample([100, 500, 900]) {
        let time = start - .milliseconds(lead)
        var driver = SimulationDriver(
          Simulated.rehearsal, Scenario(seed: 7131, faults: [.powersOff(bootstrap, at: time)]))
        let isHit = Locked(false)
        driver.cluster.observe { _, world in
          if world.node(master)?.installationFailure?.hasPrefix("curl: (7)") == true {
            isHit.withLock { $0 = true }
          }
          return nil
        }
        driver.runWholeScenario()
        #expect(driver.simulationRun.violation == nil, "at \(time)")
        #expect(isHit.withLock { $0 }, "\(time) misses the window of \(master)")
      }
    }
  }

  /// A run cannot notice a power cut after its health check, so the next `up` has a VM to start.
  @Test func nextUpStartsAVMThatLostPowerJustAfterThePreviousUpsHealthCheck() throws {
    let rehearsal = Simulated.rehearsal
    let end = try #require(rehearsal.trial(Scenario(seed: 1)).commandRuns.first).elapsed
    let scenario = Scenario(
      seed: 1, faults: [.powersOff(Samples.name("lxcm02"), at: end - .seconds(1))])
    for run in [rehearsal.trial(scenario), rehearsal.simulate(scenario)] {
      #expect(run.violation == nil)
      #expect(run.commandRuns.prefix(2).map(\.succeeded) == [true, true])
      #expect(run.commandRuns[1].changes > 0)
    }
  }

  /// Only a power cut after the final health check may leave work for the next `up`.
  @Test func firstUpEndsHealthyDespiteAPowerCutBeforeItsFinalHealthCheck() {
    let run = Simulated.rehearsal.trial(
      Scenario(seed: 1, faults: [.powersOff(Samples.name("lxcm02"), at: .zero)]))
    #expect(run.violation == nil && run.timeToHealthy == run.commandRuns[0].elapsed)
  }

  @Test(arguments: TestSize.sample(["1.11.13", "2.2.1"]))
  func clusterRecoversFromAnAgentReimageThatIsKilledAfterAnyOfItsChanges(version: String) {
    var spec = Samples.spec
    spec.dcos.version = Samples.must(DCOSVersion(version))
    let rehearsal = Rehearsal(spec)
    // Sample the kill points among the first 24 changes separately, because most later changes only
    // install prerequisites.
    for change in TestSize.sample(1...24) + TestSize.sample(25...70) {
      let run = rehearsal.simulate(
        Scenario(
          seed: 4, .systemDiskWipe([Samples.name("lxb002")]), of: .healthy,
          interruption: .killAtChange(change)))
      #expect(run.violation == nil, "killed at change \(change)")
      #expect(change > 24 || run.commandRuns.contains { $0.outcome == "was killed" })
    }
  }

  /// A random scenario must not choose to wipe all agents when there are none.
  @Test func simulationOfAClusterWithoutAgentsViolatesNoInvariant() {
    let rehearsal = Rehearsal(Samples.cluster(masters: 3, agents: 0, publicAgents: 0))
    for seed in TestSize.every(20, of: 11...70 as ClosedRange<UInt64>) {
      #expect(rehearsal.simulate(seed: seed).violation == nil)
    }
  }

  /// Two of three masters fail to install, so the quorum guard has no ensemble to protect.
  @Test func majorityOfMastersCanBeReplacedIfTheirEnsembleNeverFormed() {
    let wide = Rehearsal(Samples.cluster(masters: 3, agents: 3, publicAgents: 2))

    var spec = Samples.spec
    spec.parallel.steps = 1
    spec.parallel.machines = 1
    spec.parallel.transfers = 1
    spec.parallel.installs = 1
    for rehearsal in [wide, Rehearsal(spec)] {
      let broken = rehearsal.spec.nodes(.master).prefix(2).map(\.name)
      let run = rehearsal.simulate(
        Scenario(seed: 1, faults: FaultPlan(broken.map { .installBreaks($0) })))
      let removed = run.commandRuns.compactMap(\.report).flatMap(\.plan.steps).filter {
        $0.id.kind == .remove
      }
      #expect(run.violation == nil && Set(removed.compactMap(\.id.node)) == Set(broken))
    }
  }

  /// The order must hold even with only one step running at a time.
  @Test func preUpgradeCheckRunsAfterAPoweredOffAgentIsStarted() {
    var spec = Samples.cluster(masters: 3, agents: 3, publicAgents: 0)
    spec.name = "mm"
    spec.parallel.steps = 1
    spec.parallel.machines = 1
    spec.parallel.transfers = 1
    spec.parallel.installs = 1
    let rehearsal = Rehearsal(spec)
    var driver = SimulationDriver(
      rehearsal, Scenario(seed: 1, .upgrade(isRelease: false), of: .healthy),
      rehearsal.healthyCluster())
    driver.cluster.powerOff(Samples.name("a3"))
    driver.keepsEvents = true
    driver.runScenarioCommand()
    var started: [StepKind] = []
    for case .stepStarted(let id, _, _, _) in driver.simulationRun.events.map(\.kind) {
      started.append(id.kind)
    }
    #expect(driver.isUp)
    #expect(started.filter { $0 == .machine || $0 == .upgradeGate } == [.machine, .upgradeGate])
  }

  /// A wipe killed after its last change, but before it advances the generation, is not finished.
  /// Otherwise the next `up` would recreate a disk that has already booted, with the old host key.
  @Test(arguments: TestSize.sample(["lxb002", "lxzk01"]))
  func clusterRecoversFromAWipeThatIsKilledAfterAnyOfItsChanges(node: String) {
    var kills = 0
    for change in TestSize.every(5, of: 1...9) {
      let scenario = Scenario(
        seed: 4, .wipe([Samples.name(node)], rejoins: false), of: .healthy,
        interruption: .killAtChange(change))
      let simulationRun = Simulated.rehearsal.simulate(scenario)
      #expect(simulationRun.violation == nil, "killed at change \(change)")
      kills += simulationRun.commandRuns.count {
        if case .killed = $0.ending { true } else { false }
      }
    }
    #expect(kills > 5 / TestSize.step(5))
  }
}
