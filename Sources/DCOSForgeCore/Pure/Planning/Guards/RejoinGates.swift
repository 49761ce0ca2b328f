import ForgeModel

/// The dependencies that let a node go down only once it is known that it can be reinstalled.
struct RejoinGates {
  static let kinds: [StepKind] = [.baseImage, .serve, .verifyServed, .quorum]

  let blueprint: Blueprint
  let nodeStates: [NodeState]

  func applied(to steps: [PlannedStep]) -> [PlannedStep] {
    let masters = nodeStates.masters
    let hasEnsemble = masters.contains {
      $0.node.existing != nil || $0.retainedMetadata?.awaitsQuorumVerification == false
    }
    guard hasEnsemble, blueprint.request.extent.lastStage >= .quorum else { return steps }
    let forced =
      blueprint.request.force
      ? blueprint.replacement.nodes.union(blueprint.request.keepingDataDisks) : []
    let takedowns = steps.indices.filter { index in
      let id = steps[index].id
      return id.node.map(forced.contains) == false
        && id.kind.row.requires.contains { if case .rejoinGates = $0 { true } else { false } }
    }
    guard !takedowns.isEmpty else { return steps }
    var steps = steps
    for gate in steps.map(\.id) where Self.kinds.contains(gate.kind) {
      // The steps that a verification step itself depends on must not wait for it, which would be a
      // cycle. For example, verifying the quorum needs a master that is being replaced.
      let needed = ancestors(of: gate, among: steps)
      for index in takedowns
      where !needed.contains(steps[index].id) && !steps[index].requires.contains(gate) {
        steps[index].requires.append(gate)
      }
    }
    return steps
  }

  private func ancestors(of id: StepID, among steps: [PlannedStep]) -> Set<StepID> {
    let waits = Dictionary(steps.map { ($0.id, $0.waits) }) { first, _ in first }
    var found = Set<StepID>()
    var open = [id]
    while let next = open.popLast() {
      open += waits[next, default: []].filter { found.insert($0).inserted }
    }
    return found
  }
}
