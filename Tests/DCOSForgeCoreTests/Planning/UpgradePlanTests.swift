import ForgeDCOS
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples

/// Tests of the plan for a changed DC/OS version or changed parameters.
@Suite(.limited(.cpu)) struct UpgradePlanTests {
  private func plan(
    _ wanted: WantedCluster, acceptsRisk: Bool = false, wiping: [NodeName] = [],
    drains: Bool = false,
    observed: ObservedCluster? = nil
  ) -> Plan {
    Planner(
      wanted, observed: observed ?? Samples.complete(Samples.wanted()), wiped: wiping,
      drains: drains, acceptsRisk: acceptsRisk
    ).plan()
  }

  private func kinds(_ plan: Plan) -> Set<StepKind> { Set(plan.steps.map(\.id.kind)) }

  @Test func documentedParameterChangeIsPlannedAsAnInPlaceUpgrade() throws {
    let plan = plan(Samples.wanted().adding("resolvers: [1.1.1.1]"))
    #expect(plan.refusals.isEmpty)
    #expect(kinds(plan).isSuperset(of: [.upgradeGate, .backup, .upgradeMasters, .upgradeAgent]))
    let masters = try #require(plan.steps.first { $0.id.kind == .upgradeMasters })
    #expect(masters.reason == #"resolvers: nothing → ["1.1.1.1"]"#)
    #expect(plan.steps.first { $0.id.kind == .serve }?.reason.contains("not being served") == false)
    #expect(plan.releases == [Samples.spec.dcos.version])
  }

  @Test func riskyParameterChangeRequiresAcceptRisk() {
    let wanted = Samples.wanted().adding("x: y")
    #expect(plan(wanted).refusals.map(\.advice).first?.contains("--accept-risk") == true)
    #expect(plan(wanted).refusals.first?.observed.contains("x: nothing → y") == true)
    let accepted = plan(wanted, acceptsRisk: true)
    #expect(accepted.refusals.isEmpty && !accepted.needsConfirmation)
    #expect(accepted.warnings.contains { $0.hasPrefix("accepted risk: x: nothing → y") })
  }

  @Test func changingTheExhibitorBackendIsRefusedEvenWithAcceptRisk() {
    let wanted = Samples.wanted().adding("exhibitor_storage_backend: zookeeper")
    let refusals = plan(wanted, acceptsRisk: true).refusals
    #expect(refusals.map(\.advice).first?.contains("wipe --all") == true)
  }

  @Test func parameterThatAffectsOnlyNewNodesPlansNoUpgrade() {
    let plan = plan(Samples.wanted().adding("process_timeout: 900"))
    #expect(plan.refusals.isEmpty)
    #expect(plan.warnings.contains { $0.contains("process_timeout: nothing → 900") })
    #expect(kinds(plan).isDisjoint(with: [.upgradeGate, .upgradeMasters, .upgradeAgent]))
  }

  @Test func downgradeIsRefusedWithAdviceToUseASnapshot() {
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(1, 11, 0)
    let refusals = plan(Samples.wanted(spec), acceptsRisk: true).refusals
    #expect(refusals.first?.observed.contains("1.11.2 → 1.11.0") == true)
    #expect(refusals.first?.advice.contains("requires a snapshot") == true)
  }

  /// One master runs the newer version. It cannot have become the leader if the other masters'
  /// services have been running since before its upgrade.
  @Test(arguments: [
    ([200, 100, 100], true), ([0, 100, 100], true), ([200, 100, 150], false),
    ([200, 100, 0], false), ([200, 100], false),
  ])
  func rollbackIsAllowedOnlyIfTheUpgradedMasterCannotHaveLed(
    _ electing: [Int64], _ isPossible: Bool
  ) {
    let masters = Samples.spec.nodes(.master)
    var later = Samples.spec
    later.dcos.version = DCOSVersion(1, 11, 3)
    var observed = Samples.complete(Samples.wanted())
    for (index, master) in masters.enumerated() {
      let wanted = Samples.wanted(index == 0 ? later : Samples.spec)
      var facts = Samples.goodFacts(master, generated: Blueprint(wanted).generation.inputs)
      if electing.indices.contains(index) {
        facts.release = wanted.spec.dcos.version
        facts.master = .init(
          release: wanted.spec.dcos.version.description, activated: index == 0 ? 150 : 50,
          electing: electing[index])
      }
      observed.nodes[master.name] = .facts(facts)
    }
    #expect(
      plan(Samples.wanted(), acceptsRisk: true, observed: observed).refusals.isEmpty == isPossible)
    #expect(!plan(Samples.wanted(), observed: observed).refusals.isEmpty)
  }

  /// Someone has upgraded one node to a version that is neither the others' nor the requested one.
  @Test func upgradeIsRefusedWhileNodesRunTwoDifferentOldVersions() {
    var between = Samples.spec
    var wanted = Samples.spec
    between.dcos.version = DCOSVersion(1, 11, 3)
    wanted.dcos.version = DCOSVersion(1, 11, 4)
    let third = Blueprint(Samples.wanted(between)).generation.inputs
    let observed = Samples.complete(Samples.wanted()) { node in
      node.name == Samples.name("lxzk02") ? .facts(Samples.goodFacts(node, generated: third)) : nil
    }
    let refusals = plan(Samples.wanted(wanted), acceptsRisk: true, observed: observed).refusals
    #expect(
      refusals.first?.summary
        == "all masters and agents must run the same version and configuration before an upgrade")
  }

  @Test func upgradeProceedsIfNodesDifferOnlyInAParameterThatAppliesJustToNewNodes() {
    let later = Blueprint(Samples.wanted().adding("process_timeout: 900")).generation.inputs
    let observed = Samples.complete(Samples.wanted()) { node in
      node.name == Samples.name("lxb003") ? .facts(Samples.goodFacts(node, generated: later)) : nil
    }
    let wanted = Samples.wanted().adding("process_timeout: 900\nresolvers: [1.1.1.1]")
    #expect(plan(wanted, observed: observed).refusals.isEmpty)
  }

  /// Without the refusal, the run would deadlock: the agent without DC/OS would wait for the
  /// upgrade, and the upgrade would wait for a healthy cluster.
  @Test func upgradeIsRefusedWhileAnAgentIsNotInstalled() {
    let observed = Samples.complete(Samples.wanted()) { node in
      guard node.name == Samples.name("lxb003") else { return nil }
      var facts = Samples.goodFacts(node, generated: "")
      facts.dcos = .absent
      return .facts(facts)
    }
    let wanted = Samples.wanted().adding("resolvers: [1.1.1.1]")
    #expect(
      plan(wanted, observed: observed).refusals.first?.observed.contains("lxb003") == true)
  }

  /// A wipe recreates only the named nodes, so it must not upgrade all the others as a side effect.
  @Test func wipeIsRefusedWhileAParameterChangeIsPending() {
    let wanted = Samples.wanted().adding("resolvers: [1.1.1.1]")
    let refusals = plan(wanted, wiping: [Samples.name("lxb001")]).refusals
    #expect(refusals.map(\.advice).first?.contains("before the wipe: dcosforge up") == true)
  }

  @Test(arguments: [(3, [1, 1, 1]), (30, [1, 3, 3, 3, 3, 3, 3, 3, 3, 3, 2])])
  func upgradeStartsWithOneAgentAndContinuesInBatchesOfTenPercent(_ count: Int, _ sizes: [Int]) {
    let spec = Samples.cluster(masters: 3, agents: count, publicAgents: 0)
    let plan = plan(
      Samples.wanted(spec).adding("resolvers: [1.1.1.1]"),
      observed: Samples.complete(Samples.wanted(spec)))
    var left = plan.steps.filter { $0.id.kind == .upgradeAgent }
    var done: Set<StepID> = []
    var batches: [Int] = []
    while !left.isEmpty, batches.count <= count {
      let batch = left.filter { step in
        step.requires.filter { $0.kind == .upgradeAgent }.allSatisfy(done.contains)
      }
      batches.append(batch.count)
      done.formUnion(batch.map(\.id))
      left.removeAll { done.contains($0.id) }
    }
    #expect(batches == sizes)
  }

  @Test func upgradePercentSetsTheAgentBatchSize() {
    var spec = Samples.cluster(masters: 3, agents: 10, publicAgents: 0)
    spec.parallel.upgradePercent = 50
    let plan = plan(
      Samples.wanted(spec).adding("resolvers: [1.1.1.1]"),
      observed: Samples.complete(Samples.wanted(spec)))
    let last = plan.steps.last { $0.id.kind == .upgradeAgent }
    #expect(last?.requires.count { $0.kind == .upgradeAgent } == 5)
  }

  @Test func configurationIsGeneratedOnlyAfterTheBackup() {
    let wanted = Samples.wanted(Samples.spec)
    let plan = plan(wanted.adding("resolvers: [1.1.1.1]"), observed: Samples.complete(wanted))
    let generate = plan.steps.first { $0.id.kind == .generate }
    #expect(generate?.requires.contains { $0.kind == .backup } == true)
  }

  @Test(arguments: [DCOSVersion(1, 13, 9), DCOSVersion(2, 0, 6)])
  func upgradeWithDrainDrainsTheAgents(_ version: DCOSVersion) throws {
    var spec = Samples.spec
    spec.dcos.version = version
    let wanted = Samples.wanted(spec).adding("resolvers: [1.1.1.1]")
    let plan = plan(wanted, drains: true, observed: Samples.complete(Samples.wanted(spec)))
    #expect(plan.refusals.isEmpty)
    let agent = try #require(plan.steps.last { $0.id.kind == .upgradeAgent })
    #expect(agent.reason.hasSuffix("; tasks are drained first"))
  }

  /// A new backup would capture a partially upgraded cluster.
  @Test func interruptedUpgradeResumesWithoutANewHealthCheckOrBackup() {
    let wanted = Samples.wanted().adding("resolvers: [1.1.1.1]")
    var observed = Samples.complete(Samples.wanted())
    var facts = Samples.goodFacts(
      Samples.spec.nodes(.master)[0], generated: Blueprint(Samples.wanted()).generation.inputs)
    let note = Upgrade.note(for: Blueprint(wanted).generation.inputs)
    facts.installedFrom = (facts.installedFrom ?? "") + "\nunfinished \(note)"
    observed.nodes[Samples.spec.nodes(.master)[0].name] = .facts(facts)
    // After an interrupted parameter change, the operator may choose another value for the
    // parameter, but not another DC/OS version.
    let corrected = plan(Samples.wanted().adding("resolvers: [8.8.8.8]"), observed: observed)
    #expect(corrected.refusals.isEmpty)
    var later = Samples.spec
    later.dcos.version = DCOSVersion(1, 11, 3)
    let other = plan(Samples.wanted(later), observed: observed)
    #expect(other.refusals.first?.summary.hasPrefix("all masters and agents must run") == true)
    let begun = plan(wanted, observed: observed)
    #expect(begun.refusals.isEmpty)
    // A node that cannot finish the upgrade may be wiped.
    #expect(plan(wanted, wiping: [Samples.name("lxb001")], observed: observed).refusals.isEmpty)
    // The only node that had started the upgrade may be wiped too, once the bootstrap node serves
    // the new configuration.
    var again = wanted
    var served = observed
    let lost = Samples.spec.nodes(.master)[0].name
    served.nodes[lost] = nil
    again.keys.hosts[lost]?.generation = 2
    served = served.recordingWipe(of: [lost])
    #expect(!plan(again, wiping: [lost], observed: served).refusals.isEmpty)
    let bootstrap = Samples.spec.nodes[0]
    served.nodes[bootstrap.name] = .facts(
      Samples.goodFacts(bootstrap, generated: Blueprint(wanted).generation.inputs))
    #expect(plan(again, wiping: [lost], observed: served).refusals.isEmpty)
    #expect(kinds(begun).isDisjoint(with: [.upgradeGate, .backup]))
    #expect(kinds(begun).isSuperset(of: [.fetchPackages, .upgradeMasters, .upgradeAgent]))
  }
}
