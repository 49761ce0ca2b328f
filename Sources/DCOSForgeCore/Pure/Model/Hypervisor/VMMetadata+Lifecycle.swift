/// The questions that planners and steps ask about a VM's lifecycle.
extension VMMetadata {
  package func has(_ mark: VMLifecycle.Mark) -> Bool { lifecycle.marks.contains(mark) }

  package var drain: DrainRecord? { lifecycle.drain }
  package var isLayerBuilder: Bool { lifecycle.setup == .buildingLayer }
  package var hasCompletedFirstBoot: Bool { lifecycle.setup > .firstBoot }
  package var awaitsInstallation: Bool { lifecycle.setup < .installed }
  package var awaitsQuorumVerification: Bool { has(.quorum) }
  package var awaitsDiskSetup: Bool { lifecycle.disks != nil }
  package var replacesLostDisks: Bool { lifecycle.disks == .replaceLost }
  package var pendingSnapshotRestore: String? { lifecycle.awaitedSnapshot }
  package var isPendingReplacement: Bool { lifecycle.replacement != nil }
  package var isBeingWiped: Bool { lifecycle.replacement?.isWipe == true }
  package var isWipingSystemDisk: Bool { lifecycle.systemDiskWipe != nil }

  /// Whether a system disk wipe has yet to define the VM with a new system disk.
  package var awaitsNewSystemDisk: Bool {
    isWipingSystemDisk && lifecycle.systemDiskWipe != .recovering
  }

  /// Whether a system disk wipe has saved the agent's checkpoint, or has given it up.
  package var isPastCheckpoint: Bool { isWipingSystemDisk && lifecycle.systemDiskWipe != .agreed }

  /// Whether the agent may have been drained, and can still return to service.
  package var awaitsReactivation: Bool {
    role.isAgent && has(.reactivation) && !has(.gone) && !has(.blank) && drain == nil
  }

  /// Whether the metadata alone shows that the VM has never been part of the cluster.
  package var hasNeverJoined: Bool {
    has(.blank) || awaitsInstallation && lifecycle.replacement?.wasUninstalled == true
      || !hasCompletedFirstBoot && !isWipingSystemDisk
  }

  /// Whether the node may be removed from the cluster file.
  package var mayRetire: Bool {
    let isMasterThatNeverJoined = role == .master && awaitsQuorumVerification && generation == 1
    return role.isAgent || isMasterThatNeverJoined
  }

  /// Applies the events in order. One that the state does not allow shows that the plan is stale.
  package mutating func apply(_ events: VMLifecycle.Event...) throws(ForgeError) {
    for event in events {
      guard let next = lifecycle.applying(event) else { throw .stalePlan(on: node) }
      lifecycle = next
    }
  }
}

extension ForgeError {
  package static func stalePlan(
    _ summary: String = "the VM changed after planning", on node: NodeName
  ) -> ForgeError {
    ForgeError(
      .refused, summary, on: node.description,
      next: [.retry("run the command again to see a new plan")], disposition: .final)
  }
}
