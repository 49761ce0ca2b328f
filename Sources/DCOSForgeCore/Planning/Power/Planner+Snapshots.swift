import ForgeModel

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
    revert.losses = owned.flatMap { vm -> [Loss] in
      guard let part = snapshots[vm.record.uuid]?.first(where: { $0.name == name }) else {
        return []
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
    let stops = on.map {
      step(.stop, $0.mark.node, reason: "its state is discarded").with(.stop(.immediate))
    }
    let refusals = owned.compactMap { vm in
      let disks = snapshots[vm.record.uuid]?.first { $0.name == name }?.disks ?? []
      return networkUsage.refusal(starting: vm.record) ?? writeRefusal(disks, by: vm)
    }
    return snapshotPlan(stops + [revert] + startAll(), refusals: refusals)
  }

  package func plan(deletingSnapshot name: String, labeled label: String) -> Plan {
    var delete = step(.deleteSnapshot, reason: "selected for deletion")
    delete.losses = [Loss(.erase, .snapshot(name), of: nil, "snapshot \(label)")]
    return Plan(ordering: [delete.with(.snapshot(.delete, name: name))], refusals: [], warnings: [])
  }

  /// Starts every VM as it is defined, and waits for none.
  package func planStartingAll() -> Plan { snapshotPlan(startAll(), refusals: []) }

  private func startAll() -> [PlannedStep] {
    Set(owned.map(\.record.hypervisor)).sorted().flatMap(infrastructureSteps)
      + owned.map { step(.start, $0.mark.node, reason: "was stopped for the snapshot") }
  }

  private func snapshotPlan(_ steps: [PlannedStep], refusals: [ForgeError]) -> Plan {
    let pools = observed.hypervisors.sorted { $0.key < $1.key }.compactMap { _, found in
      found.poolContents.flatMap { blueprint.emptyPoolRefusal($0, found.domains) }
    }
    var plan = Plan(ordering: steps, refusals: pools + refusals, warnings: [])
    (plan.placement, plan.needsConfirmation) = (placement, true)
    return plan
  }
}
