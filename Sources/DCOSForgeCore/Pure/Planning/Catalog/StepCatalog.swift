/// The properties and dependencies of each kind of step. Only the dependencies decide the order of
/// steps. The planner decides which a run needs.
package enum StepCatalog {
  /// The losses of a shutdown: the VM, its tasks, and devices that were attached only temporarily.
  static let powerOff: Set<Loss.Kind> = [.powerOff, .interrupt, .detach]

  /// The steps that let a new node's packets reach the masters and the bootstrap node.
  static let admitted: [StepRow.Wait] = [
    .step(.updateFilters),
    .some(.filter, of: .nodes, "filter of the masters and the bootstrap node that stay"),
  ]

  /// One row for each kind of step, in the order of ``StepKind``.
  package static let rows = Stage.allCases.flatMap { stage in
    stage.rows.map { row in
      var row = row
      row.stage = stage
      return row
    }
  }

  fileprivate static let byKind = Dictionary(uniqueKeysWithValues: rows.map { ($0.kind, $0) })
}

extension StepKind {
  package var row: StepRow {
    guard let row = StepCatalog.byKind[self] else {
      preconditionFailure("\(rawValue) has no row in StepCatalog")
    }
    return row
  }

  package var stage: Stage { row.stage }

  package func has(_ effect: StepRow.Effect) -> Bool { row.effects.contains(effect) }
}

extension Stage {
  fileprivate var rows: [StepRow] {
    switch self {
    case .machines: StepCatalog.machines
    case .prerequisites: StepCatalog.prerequisites
    case .bootstrap: StepCatalog.bootstrap
    case .preflight: StepCatalog.preflight
    case .masters: StepCatalog.masters
    case .quorum: StepCatalog.quorum
    case .agents: StepCatalog.agents
    case .health: StepCatalog.health
    }
  }
}
