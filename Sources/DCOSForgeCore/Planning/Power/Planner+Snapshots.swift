import ForgeModel

/// The plans of `snapshot`; each takes libvirt's name of the snapshot.
extension Planner {
  /// The cluster stops as for `stop`, so that masters and agents agree on its state.
  package func plan(creatingSnapshot name: String) -> Plan {
    let stops = plan(.stop, of: spec.nodes).steps
    return snapshotPlan(stops + [step(.createSnapshot, reason: "all VMs are off")], name)
  }

  package func plan(restoringSnapshot name: String) -> Plan {
    let on = owned.filter(\.record.state.isOn)
    var revert = step(.revertSnapshot, reason: "all VMs are off")
    revert.losses = owned.flatMap { vm -> [Loss] in
      guard let part = snapshots[vm.record.uuid]?.first(where: { $0.name == name }) else {
        return []
      }
      let (node, then) = (vm.mark.node, Set(part.disks.map(\.fileName)))
      let later = blueprint.identity.disks(of: vm).dropFirst().filter { !then.contains($0.id.name) }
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
    let stops = on.map { step(.stop, $0.mark.node, reason: "its state is discarded") }
    var plan = snapshotPlan(stops + [revert] + startAll(), name)
    plan.stopMode = .immediate
    return plan
  }

  package func plan(deletingSnapshot name: String, labeled label: String) -> Plan {
    var delete = step(.deleteSnapshot, reason: "selected for deletion")
    delete.losses = [Loss(.erase, .snapshot(name), of: nil, "snapshot \(label)")]
    var plan = Plan(ordering: [delete], refusals: [], warnings: [])
    plan.snapshot = name
    return plan
  }

  /// Starts every VM as it is defined, and waits for none.
  package func planStartingAll() -> Plan { snapshotPlan(startAll(), "") }

  private func startAll() -> [PlannedStep] {
    Set(owned.map(\.record.hypervisor)).sorted().flatMap(infrastructureSteps)
      + owned.map { step(.start, $0.mark.node, reason: "was stopped for the snapshot") }
  }

  private func snapshotPlan(_ steps: [PlannedStep], _ name: String) -> Plan {
    let refusals = observed.hypervisors.sorted { $0.key < $1.key }.compactMap { _, found in
      found.poolContents.flatMap { blueprint.emptyPoolRefusal($0, found.domains) }
    }
    var plan = Plan(ordering: steps, refusals: refusals, warnings: [])
    (plan.placement, plan.snapshot) = (placement, name)
    (plan.keepsDefinitions, plan.needsConfirmation) = (true, true)
    return plan
  }
}
