import ForgeSupport
import FoundationEssentials
import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeSteps
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of the step catalog, and that every plan follows it.
@Suite(.limited(.cpu)) struct StepCatalogTests {
  @Test func catalogHasOneRowPerStepKindInStageOrder() {
    #expect(StepCatalog.rows.map(\.kind) == StepKind.allCases)
    let stages = StepCatalog.rows.map(\.stage)
    #expect(stages == stages.sorted())
    #expect(Set(stages) == Set(Stage.allCases))
  }

  /// The order rules out cycles among one node's steps, and among the cluster-wide steps.
  @Test func catalogListsEachStepKindAfterTheKindsThatItWaitsForOnTheSameNode() {
    for (index, row) in StepCatalog.rows.enumerated() {
      let earlier = Set(StepCatalog.rows[..<index].map(\.kind))
      for case .step(let kind) in row.requires + row.after {
        #expect(earlier.contains(kind), "\(row.kind.rawValue) waits for \(kind.rawValue)")
      }
    }
  }

  // MARK: plans

  private func allows(
    _ wait: StepRow.Wait, _ step: StepID, _ other: StepID, _ roles: [NodeName: NodeRole],
    _ placement: Placement?
  ) -> Bool {
    switch wait {
    case .step(let kind):
      switch kind.row.extent {
      case .once: other == StepID(kind)
      case .eachHypervisor:
        other
          == StepID(
            kind, on: step.hypervisor ?? step.node.flatMap { placement?[$0] } ?? "")
      case .each: other == StepID(kind, step.node)
      }
    case .all(let kind, of: let nodes), .some(let kind, of: let nodes, _):
      other.kind == kind && other.node.flatMap { roles[$0] }.map(nodes.includes) == true
    case .rejoinGates: RejoinGates.kinds.contains(other.kind)
    case .everything(but: let kinds):
      other.kind != step.kind && !kinds.contains(other.kind)
    }
  }

  /// Returns the dependencies and placements that the catalog forbids, and missing dependencies.
  private func deviations(_ plan: Plan, _ spec: ClusterSpec) -> [String] {
    let roles = Dictionary(uniqueKeysWithValues: spec.nodes.map { ($0.name, $0.role) })
    return plan.steps.flatMap { step -> [String] in
      let row = step.id.kind.row
      var found: [String] = []
      let isPlaced =
        switch row.extent {
        case .once: step.id.node == nil && step.id.hypervisor == nil
        case .eachHypervisor: step.id.node == nil
        case .each(.departed): step.id.node.map { roles[$0] == nil } == true
        case .each(let nodes): step.id.node.flatMap { roles[$0] }.map(nodes.includes) == true
        }
      if !isPlaced { found.append("\(step.id) is planned for what its row does not name") }
      for (waits, ids) in [(row.requires, step.requires), (row.after, step.after)] {
        for id in ids
        where !waits.contains(where: { allows($0, step.id, id, roles, plan.placement) }) {
          found.append("\(step.id) waits for \(id)")
        }
        let demanded = waits.filter {
          switch $0 {
          case .some, .rejoinGates: false
          default: true
          }
        }
        for other in plan.steps.map(\.id)
        where demanded.contains(where: { allows($0, step.id, other, roles, plan.placement) })
          && !ids.contains(other)
        {
          found.append("\(step.id) does not wait for \(other)")
        }
      }
      return found
    }
  }

  @Test func stepsCauseOnlyTheKindsOfLossThatTheirCatalogRowDeclares() {
    let steps = plans.flatMap(\.plan.steps).filter { !$0.losses.isEmpty }
    #expect(Set(steps.map(\.id.kind)).count > 10)
    for step in steps {
      #expect(step.id.kind.row.losses.isSuperset(of: step.losses.map(\.key.kind)), "\(step.id)")
    }
  }

  @Test func destructiveStepsAreShownWithAMinusSign() {
    let removing = plans.flatMap { PlanResult($0.spec, $0.plan).lines }
      .filter { $0.hasPrefix("  - ") }
      .compactMap { $0.split(separator: " ").dropFirst().first }
    #expect(
      Set(removing) == [
        "mark-gone", "remove", "erase-disks", "retire", "destroy", "delete-disks",
        "delete-snapshot", "replace-data", "resume-services", "copy-replicated-log",
        "restore-users", "reset-agent", "machine", "revert-snapshot", "reimage", "attributes",
      ])
  }

  @Test func everySamplePlanOrdersItsStepsAsTheStepCatalogDeclares() {
    for (spec, plan) in plans { #expect(deviations(plan, spec) == []) }
  }

  @Test(arguments: TestSize.sample(1...12 as ClosedRange<UInt64>))
  func plansOfSimulatedRunsHaveTheDependenciesThatTheCatalogDeclares(_ seed: UInt64) {
    let simulationRun = Simulated.rehearsal.simulate(seed: seed)
    let plans = simulationRun.commandRuns.compactMap { $0.report?.plan }
    #expect(!plans.isEmpty)
    for plan in plans { #expect(deviations(plan, Samples.spec) == []) }
  }

  /// An entry that no plan uses is obsolete.
  @Test func everyStepKindAndDependencyInTheCatalogAppearsInSomePlan() {
    var kinds: Set<StepKind> = [.adopt]
    var unused = StepCatalog.rows.flatMap { row in
      (row.requires.map { (row.kind, $0, true) }) + row.after.map { (row.kind, $0, false) }
    }
    for (spec, plan) in plans {
      let roles = Dictionary(uniqueKeysWithValues: spec.nodes.map { ($0.name, $0.role) })
      for step in plan.steps {
        kinds.insert(step.id.kind)
        unused.removeAll { kind, wait, isRequired in
          kind == step.id.kind
            && (isRequired ? step.requires : step.after).contains {
              allows(wait, step.id, $0, roles, plan.placement)
            }
        }
      }
    }
    #expect(kinds == Set(StepKind.allCases))
    #expect(unused.isEmpty, "\(unused)")
  }

  @Test func catalogNamesTheInputAndOutputThatEachStepActuallyHas() throws {
    let context = SimulatedCluster(seed: 1).context()
    for (spec, plan) in plans {
      let wanted = Samples.wanted(spec)
      let runner = StepRunner(
        plan, blueprint: Blueprint(wanted), context: context,
        connections: NodeConnections(spec, keys: wanted.keys, shell: context.shell), hosts: [:],
        servedFiles: nil)
      for planned in plan.steps {
        let fields = Mirror(reflecting: try runner.step(for: planned)).children.map(\.value)
        let inputs = fields.flatMap { field -> [StepValue] in
          if let upgrade = field as? NodeUpgrade {
            return [upgrade.scripts.name, upgrade.files.name]
          }
          return (field as? StepInput<ServedFiles>).map { [$0.name] } ?? []
        }
        let outputs = fields.compactMap {
          ($0 as? StepOutput<ServedFiles>)?.name ?? ($0 as? StepOutput<[UpgradeScript]>)?.name
        }
        #expect(inputs == planned.id.kind.row.inputs, "\(planned.id)")
        #expect(outputs.first == planned.id.kind.row.output, "\(planned.id)")
      }
    }
  }

  @Test func catalogCheckReportsAPlanWithAMissingOrUndeclaredStepDependency() throws {
    var plan = Planner(Samples.wanted(), observed: Samples.empty).plan()
    let agent = try #require(plan.steps.firstIndex { $0.id.kind == .installAgent })
    plan.steps[agent].requires.removeAll { $0.kind == .quorum }
    plan.steps[agent].requires.append(StepID(.pool))
    plan.steps[0].action = .plain(StepID(plan.steps[0].id.kind, Samples.name("lxb001")))
    #expect(
      deviations(plan, Samples.spec).filter { $0.hasPrefix("install-agent lxb001") } == [
        "install-agent lxb001 waits for pool", "install-agent lxb001 does not wait for quorum",
      ])
    #expect(deviations(plan, Samples.spec).contains { $0.hasSuffix("its row does not name") })
  }

  // MARK: ordering and cycles

  private func plan(_ waits: [(StepID, requires: [StepID], after: [StepID])]) -> Plan {
    let steps = waits.map {
      PlannedStep(
        .plain($0.0), reason: "", requires: $0.requires, after: $0.after, limit: .seconds(1))
    }
    let refusal = ForgeError(.refused, "another")
    return Plan(ordering: steps, refusals: [refusal], warnings: [])
  }

  @Test func dependencyCycleProducesARefusalThatNamesTheCycle() throws {
    let node = Samples.name("lxb001")
    let machine = StepID(.machine, node)
    let reachable = StepID(.reachable, node)
    let circle = plan([
      (StepID(.network), [], []), (StepID(.time, node), [reachable], []),
      (machine, [StepID(.network)], [reachable]), (reachable, [machine], []),
      (StepID(.health), [machine], []),
    ])
    #expect(circle.steps.isEmpty)
    #expect(circle.refusals.map(\.category) == [.internalFault, .refused])
    let fault = try #require(circle.refusals.first)
    #expect(
      fault.description
        == "dependency cycle between steps: "
        + "reachable lxb001 → machine lxb001 → reachable lxb001")
    let itself = plan([(StepID(.pool), [StepID(.pool)], [])])
    #expect(itself.refusals.first?.observed == "pool → pool")
  }

  @Test func stepSortingIsStableAndDropsDependenciesOnStepsOutsideThePlan() {
    let node = Samples.name("lxb001")
    let plan = plan([
      (StepID(.health), [StepID(.machine, node)], [StepID(.machine, node), StepID(.drain, node)]),
      (StepID(.machine, node), [StepID(.pool)], []), (StepID(.reachable, node), [], []),
      (StepID(.pool), [], []), (StepID(.quorum), [StepID(.reachable, node)], []),
    ])
    #expect(
      plan.steps.map(\.id) == [
        StepID(.pool), StepID(.reachable, node), StepID(.machine, node), StepID(.quorum),
        StepID(.health),
      ])
    #expect(plan.steps.last?.after == [StepID(.machine, node)])
    #expect(plan.refusals.map(\.category) == [.refused])
  }

  /// Every installation waits for the bootstrap node to generate and serve the configuration.
  @Test func bootstrapNodeStepsComeFirstRegardlessOfClusterFileOrder() throws {
    var spec = Samples.spec
    spec.nodes.reverse()
    let bootstrap = try #require(spec.bootstrap?.name)
    let steps = Planner(Samples.wanted(spec), observed: Samples.empty).plan().steps.map(\.id)
    for kind in [StepKind.machine, .reachable, .prerequisites] {
      #expect(steps.first { $0.kind == kind }?.node == bootstrap)
    }
    let generate = try #require(steps.firstIndex { $0.kind == .generate })
    #expect(!steps[..<generate].contains { $0.kind == .prerequisites && $0.node != bootstrap })
  }
}
