import ForgeModel

/// A factory for the steps of one plan. It is a class because every planner stores it, and copying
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

  func upgrading(_ agents: [NodeSpec]) -> StepFactory {
    StepFactory(
      spec: spec, request: request, placement: placement, assessor: assessor,
      upgradingAgents: agents)
  }

  /// Creates a step with its dependencies from ``StepCatalog``, plus `requires` and `after`.
  func callAsFunction(
    _ action: StepAction, reason: String, requires: [StepID] = [], after: [StepID] = []
  ) -> PlannedStep {
    let (kind, node) = (action.id.kind, action.id.node)
    let row = kind.row
    let place = node.map { placement[$0] } ?? action.id.hypervisor ?? ""
    var step = PlannedStep(
      action, reason: reason,
      requires: ids(row.requires, node, place) + requires,
      after: ids(row.after, node, place) + after, limit: row.limit(spec.limits))
    if let node, !row.losses.isEmpty { step.losses = assessor.losses(of: kind, on: node) }
    step.mayExceedPreparationLimit =
      spec.parallel.preparations == nil && (kind == .generate || kind == .serve)
    return step
  }

  func callAsFunction(
    _ kind: StepKind, _ node: NodeName? = nil, on hypervisor: String = "", reason: String,
    requires: [StepID] = [], after: [StepID] = []
  ) -> PlannedStep {
    self(
      .plain(StepID(kind, node, on: hypervisor)), reason: reason, requires: requires, after: after)
  }

  func health(requiring steps: [PlannedStep], excluding nodes: Set<NodeName> = []) -> PlannedStep {
    self(
      .health(excluded: nodes), reason: "verify that every component is healthy",
      requires: steps.map(\.id))
  }

  func clock(_ node: NodeSpec, reason: String) -> PlannedStep {
    let server = spec.bootstrap.flatMap { $0.name == node.name ? nil : StepID(.stepClock, $0.name) }
    return self(.stepClock, node.name, reason: reason, after: server.map { [$0] } ?? [])
  }

  /// Whether a VM that the command starts is first changed to match the cluster file.
  var appliesChanges: Bool { [.up, .wipe, .repair].contains(request.command) }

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

  private func nodes(_ group: StepRow.Nodes, for kind: StepKind) -> [NodeSpec] {
    // Only agents that are being upgraded count. Otherwise every `install-agent` step would list
    // all other agents as dependencies.
    guard kind != .upgradeAgent else { return upgradingAgents }
    return NodeRole.allCases.filter(group.includes).flatMap(spec.nodes)
  }
}
