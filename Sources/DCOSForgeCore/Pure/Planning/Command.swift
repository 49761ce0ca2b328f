/// The commands that lock the cluster.
package enum Command: String, CaseIterable, Sendable {
  case up, wipe, repair, stop, start, restart, drain, restore, snapshot, disks, destroy, adopt
  case backup, keys

  /// What a command does if the state directory has none of the VMs' keys.
  package enum WithoutKeys: Sendable {
    case refuses, warns, leavesItToThePlan
  }

  package var withoutKeys: WithoutKeys {
    switch self {
    case .backup, .restore, .drain: .refuses
    case .wipe, .stop, .start, .restart, .snapshot, .disks, .destroy: .warns
    case .up, .repair, .adopt, .keys: .leavesItToThePlan
    }
  }

  package var comparesClusterIDs: Bool { self != .adopt }

  package func canRunStep(_ kind: StepKind) -> Bool { kind.row.commands.contains(self) }
}
