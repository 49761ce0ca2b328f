import ForgeModel

/// The planner for runs that only start, stop or restart VMs.
struct PowerPlanner {
  let inventory: ClusterInventory
  let observed: ObservedCluster
  let nodeStates: [NodeState]
  let lostMajorityRefusal: ForgeError?
  let settings: SettingsPlanner
  let filters: FilterPlanner
  let step: StepFactory
  private var blueprint: Blueprint { inventory.blueprint }
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }
  private var absence: AbsenceRefusals { AbsenceRefusals(inventory: inventory) }
  private var hostChecks: HostChecks { HostChecks(inventory: inventory) }

  /// Returns the plan for `stop`, `start` or `restart`, none of which changes a VM's definition.
  func plan(_ action: PowerAction, of nodes: [NodeName]) -> Plan {
    let all = vms
    let mode = request.force ? StopMode.forced : .graceful
    let unlocated = observed.unlocatedNodes(of: spec).map(\.name)
    var names = Set(nodes).subtracting(unlocated)
    var selected = all.filter { names.contains($0.node.name) }
    guard action != .stop else { return powerPlan(stopSteps(selected, mode), of: names) }

    // A node that has no VM to start does not keep the other VMs off. The run ends with its error.
    let absent = selected.filter { missingVMReason($0) != nil && stateRefusal($0) == nil }
    let others = selected.filter { !absent.map(\.node.name).contains($0.node.name) }
    var skipped: ForgeError?
    if action == .start, others.contains(where: { $0.transition != .keep }) {
      skipped = absent.first.flatMap(startRefusal)
      selected = others
      names = Set(others.map(\.node.name))
    }

    let refusals =
      selected.compactMap(startRefusal)
      + hostChecks.refusals(starting: selected)
      + restarts.drainRefusals(restarting: nodes.compactMap(spec.node))
    var steps = infrastructureSteps(selected)
    if action == .start {
      steps += selected.flatMap(starts.steps) + selected.flatMap(settings.steps)
      steps += filters.steps(booting: selected.filter { $0.transition != .keep })
      // Without a Mesos leader, a drained agent stays deactivated until the masters are started.
      if !inventory.hasRunningQuorum(starting: names) {
        steps.removeAll { $0.id.kind == .reactivate }
      }
    } else {
      for index in selected.indices { selected[index].needsRollingRestart = true }
      steps += restarts.steps(selected, after: steps.map(\.id), mode: mode)
    }

    let offline = all.filter { !names.contains($0.node.name) && $0.transition != .keep }
    let masters = all.filter { $0.node.role == .master }
    let isUninstalled = (selected + masters).contains {
      $0.vm?.metadata.awaitsInstallation == true
    }
    var warnings: [String] = []
    if let master = offline.first(where: { $0.node.role == .master }) {
      let state = unlocated.contains(master.node.name) ? "may not be" : "is not"
      warnings = ["health is not checked: \(master.node.name) \(state) running"]
    } else if isUninstalled {
      warnings = ["health is not checked: \(dcosforge: "up") has yet to install DC/OS"]
    } else {
      if action == .start, masters.contains(where: { $0.transition != .keep }) {
        steps.append(step(.quorum, reason: "the masters must elect a leader again"))
      }
      let excluded = unselectedAgents(names).union(offline.map(\.node.name))
      steps.append(step.health(requiring: steps, excluding: excluded))
    }
    var plan = powerPlan(steps, of: names, refusals: refusals, warnings: warnings)
    plan.skipped = plan.skipped ?? skipped
    return plan
  }

  /// Returns a plan that starts every stopped VM that it can, and waits only for SSH logins.
  func startPlan() -> Plan {
    let stopped = vms.filter { $0.transition != .keep && startRefusal($0) == nil }
    // Agents are not reactivated here, because that needs a Mesos leader.
    let steps =
      stopped.flatMap(starts.steps).filter { $0.id.kind != .reactivate }
      + stopped.flatMap(settings.steps) + filters.steps(booting: stopped)
    return powerPlan(
      infrastructureSteps(stopped) + steps, of: Set(stopped.map(\.node.name)),
      refusals: hostChecks.refusals(starting: stopped))
  }

  private func unselectedAgents(_ selected: Set<NodeName>) -> Set<NodeName> {
    Set(spec.nodes.filter(\.role.isAgent).map(\.name)).subtracting(selected)
  }

  private func infrastructureSteps(_ starting: [NodeState]) -> [PlannedStep] {
    Set(starting.map { inventory.placement[$0.node.name] }).sorted()
      .flatMap(HypervisorPlanner(inventory: inventory, step: step).infrastructureSteps)
  }

  /// The states of the nodes with VMs, each set to be kept or started despite the cluster file.
  private var vms: [NodeState] {
    nodeStates.filter { $0.node.existing == nil }.map { nodeState in
      var nodeState = nodeState
      let record = nodeState.vm?.record
      let runs = record?.state == .running && record?.isDisconnected == false
      nodeState.transition = runs ? .keep : .start(record?.state ?? .shutoff, [])
      return nodeState
    }
  }

  private func powerPlan(
    _ steps: [PlannedStep], of selected: Set<NodeName>, refusals: [ForgeError] = [],
    warnings: [String] = []
  ) -> Plan {
    var plan = Plan(ordering: steps, refusals: refusals, warnings: warnings)
    if request.command != .stop { plan.warnings += settings.keyWarnings(on: selected) }
    plan.placement = inventory.placement
    plan.uninspected = unselectedAgents(selected)
    plan = plan.skippingUnlocatedNodes(observed, of: spec)
    plan.skipped = observed.unlocatedError(of: blueprint)
    return plan
  }

  /// Returns the steps that stop the VMs in this order: agents, following masters, the leading
  /// master, and the bootstrap node. Agents stop first so that ZooKeeper serves as long as any
  /// client writes. The leader outlasts the followers because it has every transaction. The
  /// bootstrap node stops last because it may be the time server.
  func stopSteps(_ nodeStates: [NodeState], _ mode: StopMode) -> [PlannedStep] {
    // A guest whose memory was saved to a file counts as stopped for a plain `stop`. A snapshot or
    // a forced stop must stop it too, because its disks are not in a consistent state.
    let stopsSaved = request.command == .snapshot || mode == .forced
    let on = Set(
      nodeStates.compactMap(\.vm).filter {
        stopsSaved ? $0.record.state.hasLiveMemoryState : $0.record.state.isOn
      }.map(\.metadata.node))
    let masters = restarts.orderedMasters
    let groups = [
      spec.nodes.filter(\.role.isAgent), Array(masters.dropLast()), Array(masters.suffix(1)),
      spec.nodes(.bootstrap),
    ].map { $0.map(\.name).filter(on.contains) }.filter { !$0.isEmpty }
    return zip(groups, [[]] + groups).flatMap { group, before in
      group.map {
        step(
          .stop($0, mode: mode), reason: "VM is running", requires: before.map { StepID(.stop, $0) }
        )
      }
    }
  }

  private func startRefusal(_ nodeState: NodeState) -> ForgeError? {
    if let refusal = stateRefusal(nodeState) { return refusal }
    let name = nodeState.node.name
    if let reason = missingVMReason(nodeState) {
      return ForgeError(
        .refused, "has no VM that can be started", on: name.description,
        observed: reason,
        next: [.run("up", to: "create it")]
          + (nodeState.vm?.metadata.isPendingReplacement == true
            ? [.run("status", to: "see how to undo the wipe")] : []))
    }
    guard let vm = nodeState.vm else { return nil }
    let starts = request.command == .restart || nodeState.transition != .keep
    // Missing disks are checked here only for a stopped VM. For a running VM, the plan's `lastCopy`
    // safety check covers them.
    return (vm.record.state.isOn ? nil : MissingDiskReview(nodeState, inventory).error)
      ?? (starts
        ? UsageRefusals(inventory: inventory).usageRefusal(starting: vm)
        : inventory.networkUsage.duplicateRefusal(name))
  }

  /// Returns a refusal if starting the node could lose cluster state or run its VM twice.
  private func stateRefusal(_ nodeState: NodeState) -> ForgeError? {
    let node = nodeState.node
    if node.role == .master, nodeState.vm == nil || !nodeState.storage.missing.isEmpty,
      let refusal = lostMajorityRefusal
    {
      return refusal
    }
    guard let vm = nodeState.vm else { return nil }
    if !vm.record.state.isOn, nodeState.respondsWithoutVM {
      return observed.hostError(
        "answers although its VM is off: it may have migrated", on: ["\(node.name)"])
    }
    return vm.metadata.restoreRefusal ?? absence.unrecordedWipeRefusal(nodeState)
  }

  private func missingVMReason(_ nodeState: NodeState) -> String? {
    guard let vm = nodeState.vm else { return "VM does not exist" }
    let isWiped =
      vm.metadata.generation < blueprint.generation(nodeState.node)
      || vm.metadata.awaitsNewSystemDisk
    return isWiped ? "a wipe was interrupted" : vm.record.disposableDiskReason
  }

  private var starts: StartPlanner { StartPlanner(blueprint: blueprint, step: step) }

  private var restarts: RestartPlanner {
    RestartPlanner(blueprint: blueprint, masterOrder: observed.masterOrder, step: step)
  }
}

extension ObservedCluster {
  func unlocatedError(of blueprint: Blueprint) -> ForgeError? {
    guard case .power(let action, let nodes) = blueprint.request.action else { return nil }
    let names = nodes.filter(Set(unlocatedNodes(of: blueprint.spec).map(\.name)).contains)
    let summary = "cannot \(action.rawValue): no reachable hypervisor has the VM"
    return names.isEmpty ? nil : hostError(summary, on: names.map(\.description))
  }
}
