import ForgeModel

/// What follows from `virsh migrate`.
extension Planner {
  func migrationSteps(_ situations: [Situation]) -> [PlannedStep] {
    guard command.may(.recordMigration) else { return [] }
    return situations.compactMap { situation in
      let name = situation.node.name
      guard let kept = keptDisksByNode[name], let vm = situation.vm, vm.mark.hasAnswered,
        !situation.transition.makes
      else { return nil }
      let hosts = kept.filter {
        $0.supersededOn != nil && $0.id.name == vm.record.diskName && !$0.isMarkedSuperseded
      }.map(\.id.hypervisor)
      guard !hosts.isEmpty else { return nil }
      let reason =
        "VM is on \(vm.record.hypervisor); its disks on \(hosts.joined(separator: ", ")) "
        + "are outdated"
      return step(.recordMigration, name, reason: reason).with(.recordMigration(copiesOn: hosts))
    }
  }

  /// Why a node without a VM must not return to these kept disks.
  func supersededRefusal(_ disks: [KeptDisk]) -> ForgeError? {
    guard let disk = disks.first(where: \.isMarkedSuperseded),
      let host = spec.hypervisors.first(where: { $0.name == disk.id.hypervisor })
    else { return nil }
    let identity = blueprint.identity
    let metadata = identity.volumes(of: disk.node, generation: disk.generation).metadata
    return ForgeError(
      .refused, "has only the disks that a migration left", on: disk.node.description,
      observed: "\(disk.id.name) is outdated, or incomplete if the migration was aborted",
      next: [
        .edit("add the hypervisor of its VM to the cluster file"),
        .external(
          .removeCopy, "if that one is lost, accept the old data",
          command: host.virsh(["vol-delete", "--pool", identity.poolName, metadata])),
        .wipe(disk.node.description),
      ])
  }

  func pinWarnings(_ situations: [Situation]) -> [String] {
    situations.compactMap { situation in
      let name = situation.node.name
      guard situation.vm != nil, let pin = situation.node.hypervisor, pin != placement[name] else {
        return nil
      }
      return "\(name) is pinned to \(pin), but stays on \(placement[name]) until it is migrated "
        + "or wiped"
    }
  }
}

extension KeptDisk {
  fileprivate var isMarkedSuperseded: Bool { mark?.pending.contains(.superseded) == true }
}
