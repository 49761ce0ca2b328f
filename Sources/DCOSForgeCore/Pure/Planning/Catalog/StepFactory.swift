import ForgeModel

/// Creates the steps of one plan. It is a class because every planner stores it, and copying it as
/// a struct would cost code size and time.
final class StepFactory: Sendable {
  let spec: ClusterSpec
  let request: Request
  let placement: Placement
  let assessor: LossAssessor
  let upgradingAgents: [NodeSpec]

  init(
    spec: ClusterSpec, request: Request, placement: Placement, assessor: LossAssessor,
    upgradingAgents: [NodeSpec] = []
  ) {
    self.spec = spec
    self.request = request
    self.placement = placement
    self.assessor = assessor
    self.upgradingAgents = upgradingAgents
  }

  /// Returns a copy of this step factory for a plan that also upgrades the given agents.
  func upgrading(_ agents: [NodeSpec]) -> StepFactory {
    StepFactory(
      spec: spec, request: request, placement: placement, assessor: assessor,
      upgradingAgents: agents)
  }

  /// Creates a step of the given kind, with the dependencies that ``StepCatalog`` defines for that
  /// kind. `requires` and `after` add further dependencies.
  func callAsFunction(
    _ kind: StepKind, _ node: NodeName? = nil, on hypervisor: String = "", reason: String,
    requires: [StepID] = [], after: [StepID] = []
  ) -> PlannedStep {
    let row = kind.row
    let place = node.map { placement[$0] } ?? hypervisor
    var step = PlannedStep(
      StepID(kind, node, on: hypervisor), reason: reason,
      requires: ids(row.requires, node, place) + requires,
      after: ids(row.after, node, place) + after, limit: row.limit(spec.limits))
    if let node, !row.losses.isEmpty { step.losses = assessor.losses(of: kind, on: node) }
    step.arguments = arguments(of: kind)
    step.mayExceedPreparationLimit =
      spec.parallel.preparations == nil && (kind == .generate || kind == .serve)
    return step
  }

  func health(requiring steps: [PlannedStep], excluding nodes: Set<NodeName> = []) -> PlannedStep {
    self(.health, reason: "verify that every component is healthy", requires: steps.map(\.id))
      .with(.health(excluded: nodes))
  }

  func clock(_ node: NodeSpec, reason: String) -> PlannedStep {
    let server = spec.bootstrap.flatMap { $0.name == node.name ? nil : StepID(.stepClock, $0.name) }
    return self(.stepClock, node.name, reason: reason, after: server.map { [$0] } ?? [])
  }

  /// Returns the default arguments for a kind of step, which depend only on the dcosforge command
  /// being planned. Callers override them with node-specific values.
  func arguments(of kind: StepKind) -> StepArguments? {
    let appliesChanges = [.up, .wipe, .repair].contains(request.command)
    return switch kind {
    case .remove: .remove(markingGone: [])
    case .machine: .machine(returning: nil)
    case .stop: .stop(request.rebooting.isEmpty ? .graceful : .guarded)
    case .start: .start(appliesChanges: appliesChanges)
    case .restart: .restart(.graceful, appliesChanges: appliesChanges)
    case .recordMigration: .recordMigration(copiesOn: [])
    case .resyncZooKeeper: .resync(awaitsQuorum: true)
    case .reachable: .reachable(isAssumedInstalled: false)
    default: nil
    }
  }

  private func ids(
    _ waits: [StepRow.Wait], _ node: NodeName?, _ hypervisor: String
  ) -> [StepID] {
    waits.flatMap { wait -> [StepID] in
      switch wait {
      case .step(let kind):
        switch kind.row.extent {
        case .once: [StepID(kind)]
        case .eachHypervisor: [StepID(kind, on: hypervisor)]
        case .each: [StepID(kind, node)]
        }
      case .all(let kind, of: let nodes): self.nodes(nodes, for: kind).map { StepID(kind, $0.name) }
      case .some, .everything, .rejoinGates: []
      }
    }
  }

  /// Returns the nodes in a group for which a step of the given kind can be planned.
  private func nodes(_ group: StepRow.Nodes, for kind: StepKind) -> [NodeSpec] {
    // Only agents that are being upgraded count. Otherwise every `install-agent` step would list
    // all other agents as dependencies.
    guard kind != .upgradeAgent else { return upgradingAgents }
    return NodeRole.allCases.filter(group.includes).flatMap(spec.nodes)
  }
}
