package import ForgeModel

extension Move {
  package static func resumeRestore(of snapshot: String) -> Move {
    .run("snapshot restore \(snapshot)", to: "resume it")
  }

  package static func abandonRestore(of snapshot: String) -> Move {
    .run(
      "snapshot delete \(snapshot)", to: "if the restore cannot finish, abandon it",
      erasing: "snapshot \(snapshot), and persistent volumes that reverted masters do not know")
  }
}

/// The plans of `snapshot`; each takes libvirt's name of the snapshot.
extension Planner {
  /// The cluster stops as for `stop`, so that masters and agents agree on its state.
  package func plan(creatingSnapshot name: String) -> Plan {
    let stops = plan(.stop, of: spec.nodes).steps
    let create = step(.createSnapshot, reason: "all VMs are off").with(
      .snapshot(.create, name: name))
    return snapshotPlan(stops + [create], refusals: owned.compactMap { usageRefusal(starting: $0) })
  }

  package func plan(restoringSnapshot name: String) -> Plan {
    let on = owned.filter(\.record.state.hasMemory)
    var revert = step(.revertSnapshot, reason: "all VMs are off").with(
      .snapshot(.revert, name: name))
    let starts = startAll(owned.filter { part(of: name, in: $0) != nil || !$0.mark.mayRetire })
    revert.requires =
      revert.requires.filter { $0.kind != .pool } + starts.map(\.id).filter { $0.kind == .pool }
    revert.losses = owned.flatMap { vm -> [Loss] in
      guard let part = part(of: name, in: vm) else {
        return removal(of: vm, erases: false).filter { $0.key.kind == .detach }
      }
      let (node, then) = (vm.mark.node, Set(part.disks.map(\.fileName)))
      let overlaid = divergedDisks(of: vm).filter {
        !then.isDisjoint(with: $0.files.map(\.fileName))
      }.map(\.volume)
      let later = blueprint.identity.disks(of: vm).dropFirst().filter {
        !then.contains($0.id.name) && !overlaid.contains($0.id)
      }
      let devices = vm.record.extraDevices.filter { !then.contains($0.fileName) }
      let also = vm.record.extraDevices.filter { then.contains($0.fileName) }.map {
        ", also on \($0)"
      }
      return [
        Loss(.erase, .data, of: node, "all changes since snapshot \(part.label)" + also.joined())
      ]
        + later.map { Loss(.detach, .disk($0.id), of: node, "\($0.detail), which is kept") }
        + devices.map { Loss(.detach, .device($0), of: node, "\($0), if it was attached since") }
    }
    let stops = on.map { vm in
      part(of: name, in: vm) == nil
        ? step(.stop, vm.mark.node, reason: "not in the snapshot; it retires").with(.stop(.forced))
        : step(.stop, vm.mark.node, reason: "its state is discarded").with(.stop(.immediate))
    }
    let refusals = owned.compactMap { vm -> ForgeError? in
      guard let part = part(of: name, in: vm) else { return retirementRefusal(vm) }
      return networkUsage.refusal(starting: vm.record) ?? writeRefusal(part.disks, by: vm)
        ?? missingDiskRefusal(part, of: vm)
    }
    return snapshotPlan(stops + [revert] + starts, refusals: refusals)
  }

  private func part(of name: String, in vm: VM) -> SnapshotRecord? {
    snapshots[vm.record.uuid]?.first { $0.name == name }
  }

  /// libvirt cannot say whether a disk still holds its internal snapshot, only whether it exists.
  private func missingDiskRefusal(_ part: SnapshotRecord, of vm: VM) -> ForgeError? {
    guard let found = observed.hypervisors[vm.record.hypervisor] else { return nil }
    var listings = found.dataPools
    listings[blueprint.identity.poolName] = volumes[vm.record.hypervisor]
    let missing = part.disks.first { path in
      blueprint.identity.holdsData(path.fileName)
        && found.pools.contains { pool in
          listings[pool.name]?.contains(path.fileName) == false
            && path.isSamePath(as: "\(pool.path ?? "")/\(path.fileName)")
        }
    }
    return missing.map { path in
      ForgeError(
        .refused, "a disk of the snapshot is missing", on: "\(vm.mark.node)", observed: path,
        next: [.external(.restoreVolume, "put it back")]
          + (owned.compactMap(\.mark.awaitedSnapshot).first.map { [.abandonRestore(of: $0)] } ?? [])
      )
    }
  }

  package func plan(deletingSnapshot name: String, labeled label: String) -> Plan {
    var delete = step(.deleteSnapshot, reason: "selected for deletion")
    delete.losses = [Loss(.erase, .snapshot(name), of: nil, "snapshot \(label)")]
    return Plan(ordering: [delete.with(.snapshot(.delete, name: name))], refusals: [], warnings: [])
  }

  /// Starts every VM as it is defined, and waits for none.
  package func planStartingAll() -> Plan { snapshotPlan(startAll(owned), refusals: []) }

  private func startAll(_ vms: [VM]) -> [PlannedStep] {
    Set(owned.map(\.record.hypervisor)).sorted().flatMap(infrastructureSteps)
      + vms.map { step(.start, $0.mark.node, reason: "was stopped for the snapshot") }
  }

  private func snapshotPlan(_ steps: [PlannedStep], refusals: [ForgeError]) -> Plan {
    let pools = observed.hypervisors.sorted { $0.key < $1.key }.compactMap { _, found in
      found.poolContents.flatMap { blueprint.emptyPoolRefusal($0, found.domains) }
    }
    var plan = Plan(
      ordering: steps, refusals: pools + refusals,
      warnings: keyWarnings(on: Set(owned.map(\.mark.node))))
    (plan.placement, plan.needsConfirmation) = (placement, true)
    return plan
  }
}
