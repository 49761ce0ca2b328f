import ForgeSupport
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests that change the DC/OS version or parameters of a running cluster.
@Suite(.limited(.cpu)) struct UpgradeTests {
  /// A cluster of DC/OS 2.0, for parameter changes with `up --drain`.
  private static let draining: Rehearsal = {
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(2, 0, 6)
    return Rehearsal(spec)
  }()
  private static let reconfiguration = Scenario.Act.upgrade(isRelease: false)

  private func simulate(
    _ act: Scenario.Act = reconfiguration, seed: UInt64 = 1, faults: FaultPlan = .none,
    interruption: Scenario.Interruption? = nil, drains: Bool = false
  ) -> SimulationRun {
    (drains ? Self.draining : Simulated.rehearsal).simulate(
      Scenario(seed: seed, act, of: .healthy, faults: faults, interruption: interruption))
  }

  private func explanation(_ run: SimulationRun) -> Comment {
    let commands = run.commandRuns.map { "\($0.command) \($0.outcome)" }
    return "\(run.violation ?? "") \(commands) \(run.lastEvents)"
  }

  @Test(arguments: TestSize.only([true], of: [true, false]))
  func singleUpRunUpgradesEveryNodeInPlace(isRelease: Bool) throws {
    let run = simulate(.upgrade(isRelease: isRelease))
    #expect(run.violation == nil, explanation(run))
    let up = try #require(run.commandRuns.first)
    #expect(up.succeeded, explanation(run))
    let kinds = Set(try #require(up.report).records.map(\.step.id.kind))
    #expect(
      kinds.isSuperset(of: [
        .upgradeGate, .backup, .generate, .fetchPackages, .upgradeMasters, .quorum, .upgradeAgent,
        .health,
      ]))
    #expect(kinds.isDisjoint(with: [.machine, .installMaster, .installAgent]))
  }

  @Test func tasksEndedByTheirFrameworkAreReportedButNotCountedAsLost() throws {
    let before = try #require(AgentStateReport(note: "S1\nweb.1\nweb.2"))
    var later = before
    later.running = ["web.2"]
    later.finished = ["web.0", "web.1"]
    #expect(before.loss(in: later) == nil)
    #expect(before.tasks(in: later) == "1 task; 1 finished or killed in the meantime: web.1")
  }

  @Test(arguments: TestSize.only([false], of: [false, true]))
  func upgradeResumesAndCompletesWhenKilledAfterAnyChange(
    drains: Bool
  )
    throws
  {
    let changes = try #require(simulate(drains: drains).commandRuns.first).changes
    #expect(changes > (drains ? 16 : 10))
    for change in TestSize.sample(stride(from: 1, through: changes, by: drains ? 3 : 1)) {
      let run = simulate(interruption: .killAtChange(change), drains: drains)
      #expect(run.violation == nil, explanation(run))
    }
  }

  @Test(arguments: TestSize.sample(UpgradeFault.allCases))
  func upgradeCompletesWhenRetriedAfterFailingOnOneNode(_ fault: UpgradeFault) {
    let some = ["lxzk02", "lxb001"].map(Samples.name)
    let nodes = Samples.spec.nodes.filter { fault == .exchange || some.contains($0.name) }
    for node in TestSize.sample(nodes) {
      let run = simulate(faults: [.upgradeFails(node.name, fault)])
      #expect(run.violation == nil, explanation(run))
    }
  }

  @Test(
    arguments: TestSize.every(
      2,
      of: [
        ("lxzk", UpgradeFault.start, "did not recover after its upgrade"),
        ("lxb", .identity, "did not recover its state after the upgrade"),
        ("lxb", .tasks, "did not recover its state after the upgrade"),
      ]))
  func upgradeStopsAtTheFirstNodeThatDoesNotRecover(
    _ kind: String, _ fault: UpgradeFault, _ summary: String
  ) throws {
    let names = Samples.spec.nodes.map(\.name).filter { $0.description.hasPrefix(kind) }
    let run = simulate(faults: FaultPlan(names.map { .upgradeFails($0, fault) }))
    #expect(run.violation == nil, explanation(run))
    let report = try #require(run.commandRuns.first?.report)
    let failures = report.records.compactMap(\.failure).filter { $0.summary == summary }
    #expect(failures.count == 1, explanation(run))
  }

  /// The upgrade keeps running on the node, and the run reattaches to it.
  @Test func upgradeCompletesWhenTheSSHConnectionDropsAtAnyCommand() {
    for command in TestSize.sample(1...20) {
      let node = Samples.name(command.isMultiple(of: 2) ? "lxzk01" : "lxb001")
      let run = simulate(faults: [.connectionDropped(node, atCommand: command)])
      #expect(run.violation == nil, explanation(run))
    }
  }

  @Test func upgradeCompletesDespiteRepeatedZooKeeperLeaderChanges() {
    for seconds in TestSize.sample(stride(from: 10, through: 600, by: 60)) {
      let run = simulate(faults: [.leaderFlaps(times: 3, after: .seconds(seconds))])
      #expect(run.violation == nil, explanation(run))
    }
  }

  /// The node comes back with the old DC/OS.
  @Test func nodeThatLosesPowerDuringAnUpgradeStillEndsUpUpgraded() {
    for node in TestSize.sample(Samples.spec.members) {
      for seconds in TestSize.sample([5, 100, 300, 500]) {
        let run = simulate(faults: [.powersOff(node.name, at: .seconds(seconds))])
        let elapsed = run.commandRuns.first?.elapsed ?? .zero
        #expect(elapsed > .seconds(seconds), "the upgrade ended before the power cut")
        #expect(run.violation == nil, explanation(run))
      }
    }
  }

  /// With two or more upgraded masters, the new version may have led the cluster, so `up` refuses
  /// and advises restoring a snapshot.
  @Test func rollbackIsAllowedOnlyWhileAtMostOneMasterIsUpgraded() throws {
    let bench = try Bench.installed()
    let old = Samples.spec.dcos.version
    let new = DCOSVersion(1, 11, 3)
    var newer = bench.wanted
    newer.spec.dcos.version = new
    let world = bench.cluster.state
    var taken: Set<Int> = []
    var refused: Set<Int> = []
    for change in 1...100 where TestSize.isWhole || !refused.contains(3) {
      let cluster = SimulatedCluster(beginningWith: world, seed: 53, faults: .none)
      let kill = world.changes + change
      guard (try? Simulated.up(on: cluster, wanted: newer, killAtChanges: kill)) == nil else {
        break
      }
      // A master whose upgrade has started finishes it even after dcosforge is killed.
      _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(1200)) }
      let later = Samples.spec.nodes(.master).count {
        cluster.state.node($0.name)?.installedFrom?.hasPrefix("version \(new)") == true
      }
      guard TestSize.isWhole || !taken.union(refused).contains(later) else { continue }
      let invariants = InvariantState(Samples.spec, secret: "private")
      cluster.observe { event, world in
        if case .upgrade(let name) = event.kind {
          invariants.checkUpgradeOrder(name, world)
        } else {
          nil
        }
      }
      do {
        let report = try Simulated.up(on: cluster, wanted: bench.wanted, Request(acceptsRisk: true))
          .report
        #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
        #expect(cluster.state.ensemble.led == [old])
        taken.insert(later)
      } catch let error as ForgeError {
        #expect(
          error.category == .refused && error.advice.contains("requires a snapshot"), "\(error)")
        refused.insert(later)
      }
    }
    #expect(taken == [0, 1] && refused == [2, 3])
  }

  @Test func upgradeWithDrainDrainsEachAgentAndReactivatesIt() throws {
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(2, 0, 6)
    let bench = try Bench.installed(spec)
    let upgraded = Locked<[Bool]>([])
    bench.cluster.observe { event, world in
      guard case .upgrade(let name) = event.kind, let node = world.node(name),
        node.installedRole?.isAgent == true, let address = node.address
      else { return nil }
      upgraded.withLock { $0.append(world.ensemble.drained.contains(address)) }
      return nil
    }
    let wanted = bench.wanted.adding("resolvers: [1.1.1.1]")
    #expect(
      try Simulated.up(on: bench.cluster, wanted: wanted, Request(drains: true)).report.status
        == .success)
    #expect(upgraded.withLock(\.self) == [true, true, true])
    #expect(bench.cluster.state.ensemble.drained.isEmpty)
  }

  @Test func upgradeRefusesAnUnhealthyCluster() throws {
    let run = simulate(faults: [.componentFails(Samples.name("lxb001"), .docker)])
    let up = try #require(run.commandRuns.first)
    #expect(up.report?.status == .refused, explanation(run))
    let backup = try #require(up.report?.records.first { $0.step.id.kind == .backup })
    #expect(backup.ended == backup.started)
  }

  /// Returns a healthy cluster, its upgrade to the next version, and a log of the upgraded nodes.
  private func prepareUpgrade() throws -> (Bench, WantedCluster, Locked<[NodeName]>) {
    let bench = try Bench.installed()
    var wanted = bench.wanted
    wanted.spec.dcos.version = DCOSVersion(1, 11, 3)
    let upgraded = Locked<[NodeName]>([])
    bench.cluster.observe { event, _ in
      if case .upgrade(let name) = event.kind { upgraded.withLock { $0.append(name) } }
      return nil
    }
    return (bench, wanted, upgraded)
  }

  @Test func installerOfTheWrongVersionIsRefusedBeforeAnyNodeIsUpgraded() throws {
    let (bench, wanted, upgraded) = try prepareUpgrade()
    bench.cluster.plant(.wrongInstaller)
    #expect(try Simulated.up(on: bench.cluster, wanted: wanted).report.status == .refused)
    #expect(upgraded.withLock(\.isEmpty))
  }

  @Test func upgradeRefusesWhileMarathonIsDeploying() throws {
    let (bench, wanted, upgraded) = try prepareUpgrade()
    bench.cluster.plant(.deploys(app: "/web"))
    let report = try Simulated.up(on: bench.cluster, wanted: wanted).report
    #expect(report.status == .refused && upgraded.withLock(\.isEmpty))
    #expect(report.records.compactMap(\.failure?.observed) == ["Marathon is deploying /web"])
    let advice = report.records.compactMap(\.failure?.advice).joined()
    #expect(advice.contains("dcos marathon deployment stop 1") && !advice.contains("diagnose"))
  }

  /// A first `up` fails while upgrading its first master. The second `up` finishes that master, and
  /// must then stop because Marathon is deploying an app.
  @Test func resumedUpgradeDetectsADeploymentEvenIfOneMarathonIsDown() throws {
    let (bench, wanted, upgraded) = try prepareUpgrade()
    for node in Samples.spec.nodes(.master) { bench.cluster.plant(.upgradeFails(node.name)) }
    #expect(try Simulated.up(on: bench.cluster, wanted: wanted).report.status != .success)
    bench.cluster.removeFaults()
    bench.cluster.plant(.deploys(app: "/web"), .componentFails(Samples.name("lxzk01"), .marathon))
    let report = try Simulated.up(on: bench.cluster, wanted: wanted).report
    #expect(report.records.compactMap(\.failure?.observed) == ["Marathon is deploying /web"])
    #expect(upgraded.withLock { Set($0).count } == 1)
  }

  /// The first run fails at the first agent, so the second run resumes the upgrade and skips the
  /// health check that precedes a new upgrade.
  @Test func noAgentIsUpgradedWhileAMasterIsUnhealthy() throws {
    let (bench, wanted, upgraded) = try prepareUpgrade()
    bench.cluster.plant(.upgradeFails(Samples.name("lxb001")))
    #expect(try Simulated.up(on: bench.cluster, wanted: wanted).report.status != .success)
    #expect(upgraded.withLock(\.count) == 4)
    bench.cluster.plant(.componentFails(Samples.name("lxzk01"), .marathon))
    let failures = try Simulated.up(on: bench.cluster, wanted: wanted).report.records
      .compactMap(\.failure?.summary)
    #expect(failures == ["masters are unhealthy after their upgrade"])
    #expect(upgraded.withLock(\.count) == 4)
  }

  /// A first `up` fails while upgrading its first master. Before the second `up`, both other
  /// masters get a failed Mesos master or a full disk.
  @Test(arguments: [(HealthComponent.mesosMaster, 1), (.disk, 2)])
  func upgradeDoesNotStopAMasterThatIsNeededForQuorumOrHasAFullDisk(
    _ ill: HealthComponent, _ count: Int
  ) throws {
    let (bench, wanted, upgraded) = try prepareUpgrade()
    let masters = Samples.spec.nodes(.master).map(\.name)
    for name in masters { bench.cluster.plant(.upgradeFails(name)) }
    #expect(try Simulated.up(on: bench.cluster, wanted: wanted).report.status != .success)
    bench.cluster.removeFaults()
    for name in masters where !upgraded.withLock({ $0.contains(name) }) {
      let full = #"{"record":"disk","status":0,"error":"","text":"/ 1000 0 1000 900 ext2/ext3\n"}"#
      bench.cluster.plant(
        ill == .disk ? .reports(name, record: "disk", json: full) : .componentFails(name, ill))
    }
    let failures = try Simulated.up(on: bench.cluster, wanted: wanted).report.records
      .compactMap(\.failure?.summary)
    #expect(failures == ["not safe to upgrade the next master"])
    #expect(upgraded.withLock(\.count) == count)
  }

  @Test func agentOnADifferentOldVersionThanTheOthersGetsItsOwnUpgradeScript() throws {
    let (bench, wanted, _) = try prepareUpgrade()
    bench.cluster.plant(.upgradeFails(Samples.name("lxb002"), .thirdRelease))
    let report = try Simulated.up(on: bench.cluster, wanted: wanted).report
    #expect(report.status == .success)
    #expect(report.plan.releases.map(\.description) == ["1.11.1", "1.11.2"])
    // The summary counts two changes for each master, as for each agent: fetching the packages, and
    // the upgrade itself.
    let rows = RunSummary(wanted.spec, report).lines.filter { $0.hasPrefix("lxzk") }
    #expect(rows.count(where: { $0.hasSuffix("healthy, 2 changes") }) == 3)
  }

  @Test func summaryNamesTheMasterWhoseUpgradeFailed() throws {
    let (bench, wanted, _) = try prepareUpgrade()
    bench.cluster.plant(.upgradeFails(Samples.name("lxzk02")))
    let (report, events) = try Simulated.up(on: bench.cluster, wanted: wanted)
    let lines = RunSummary(wanted.spec, report).lines
    #expect(
      lines.filter { $0.contains("FAILED upgrade-masters: ") }.map { $0.prefix(6) } == ["lxzk02"])
    #expect(lines.count { $0.hasSuffix("  upgrade-masters failed on lxzk02") } == 2)
    let plain: [String] = events.flatMap { PlainText(nodes: []).lines($0) }
    #expect(plain.contains { $0.contains("FAILED: lxzk02: ") })
  }

  @Test func upAppliesADifferentDCOSParameterChangeAfterTheFirstOneFailed() throws {
    let (bench, _, _) = try prepareUpgrade()
    bench.cluster.plant(.upgradeFails(Samples.name("lxzk02")))
    let ends = try ["1.1.1.1", "9.9.9.9"].map {
      try Simulated.up(on: bench.cluster, wanted: bench.wanted.adding("resolvers: [\($0)]"))
    }
    #expect(ends.map { $0.report.status == .success } == [false, true])
  }

  @Test func simulationDetectsDeliberateViolationsOfItsUpgradeInvariants() throws {
    let (bench, wanted, _) = try prepareUpgrade()
    var world = bench.cluster.state
    var invariants = InvariantState(Samples.spec, secret: "private")
    let agent = try bench.node("lxb001")
    let generation = Blueprint(wanted).generation
    invariants.runBegan = world.now
    #expect(
      invariants.checkOldFilesStayServed(generation, world)?.hasSuffix(
        "no longer served") == true)
    invariants.losses = [agent.disk]
    let end = Event.Kind.stepFinished(StepID(.upgradeAgent, agent.name), .changed(""))
    #expect(
      invariants.checkTaskLossReported(end, world)
        == "upgrade: lxb001 lost tasks, and no run reported it")
    let upgrade = Upgrade(bootstrapURL: "", inputs: generation.inputs, scripts: [])
    for _ in 1...2 { world.startUpgrade(upgrade, on: agent.disk) }
    #expect(world.violation == "upgrade: two upgrades run at once on lxb001")
  }

  @Test(arguments: TestSize.sample([true, false]))
  func newParameterChangeAfterAFailedAgentUpgradeRepeatsTheHealthCheckAndBackup(reverts: Bool)
    throws
  {
    let (bench, _, _) = try prepareUpgrade()
    bench.cluster.plant(.upgradeFails(Samples.name("lxb001")))
    let first = bench.wanted.adding("resolvers: [1.1.1.1]")
    #expect(try Simulated.up(on: bench.cluster, wanted: first).report.status != .success)
    bench.cluster.removeFaults()
    let second = reverts ? bench.wanted : bench.wanted.adding("resolvers: [9.9.9.9]")
    let report = try Simulated.up(on: bench.cluster, wanted: second).report
    #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
    let kinds = Set(report.plan.steps.map(\.id.kind))
    #expect(kinds.isSuperset(of: [.upgradeGate, .backup, .upgradeMasters]))
  }
}
