import ForgeModel

/// The planner for runs that only start, stop or restart VMs.
struct PowerPlanner {
  let inventory: ClusterInventory
  let observed: ObservedCluster
  let nodeStates: [NodeState]
  let lostMajorityRefusal: ForgeError?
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
    guard action != .stop else {
      return powerPlan(drainSteps(stopping: selected) + stopSteps(selected, mode), of: names)
    }
    let resting = selected.filter { isResting($0) && !request.named.contains($0.node.name) }
    let patched = selected.filter {
      $0.transition == .keep
        && $0.vm.map { request.patch.isDone(on: $0.metadata, at: observed.time) } == true
    }.map(\.node.name)
    names.subtract(resting.map(\.node.name))
    selected.removeAll { !names.contains($0.node.name) }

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
    var steps = infrastructureSteps(selected)
    if action == .start {
      steps += selected.flatMap(starts.steps)
      // Without a Mesos leader, a drained agent stays deactivated until the masters are started.
      if !inventory.hasRunningQuorum(starting: names) {
        steps.removeAll { $0.id.kind == .reactivate }
      }
    } else {
      let done = Set(patched)
      for index in selected.indices {
        selected[index].needsRollingRestart = !done.contains(selected[index].node.name)
      }
      steps += checkSteps(before: restarts.steps(selected, after: []), among: selected)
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
    warnings += resting.compactMap { $0.drain?.warning(leavingOff: $0.node.name) }
    if !patched.isEmpty {
      warnings.append(
        "skipping \(patched.nodeSet): already done by an unfinished run of this command")
    }
    if request.patch.run != nil {
      let reason = "until then, a repeated run skips the nodes that are done"
      steps.append(step(.finishPatch(selected.map(\.node.name)), reason: reason))
    }
    var plan = powerPlan(steps, of: names, refusals: refusals, warnings: warnings)
    plan.skipped = plan.skipped ?? skipped
    return plan
  }

  /// Returns a plan that starts every stopped VM that it can, and waits only for SSH logins.
  func startPlan() -> Plan {
    let stopped = vms.filter { $0.transition != .keep && !isResting($0) && startRefusal($0) == nil }
    // Agents are not reactivated here, because that needs a Mesos leader.
    let steps = stopped.flatMap(starts.steps).filter { $0.id.kind != .reactivate }
    return powerPlan(
      infrastructureSteps(stopped) + steps, of: Set(stopped.map(\.node.name)),
      refusals: hostChecks.refusals(starting: stopped))
  }

  func drainPlan(of agents: [NodeName]) -> Plan {
    let names = Set(agents)
    let selected = vms.filter { names.contains($0.node.name) }
    let steps = selected.map { agent in
      var drain = step(.drain, agent.node.name, reason: "keep it out of service")
      if agent.transition != .keep { drain.losses = [] }
      return drain
    }
    var refusals = selected.filter { missingVMReason($0) != nil }.compactMap(startRefusal)
    if selected.contains(where: { $0.transition == .keep }), !inventory.hasRunningQuorum() {
      refusals.append(
        ForgeError(
          .refused, "only Mesos can close an agent, and most masters are off", on: spec.name,
          next: [.run("start", to: "start them first")], disposition: .final))
    }
    return powerPlan(steps, of: names, refusals: refusals)
  }

  func undoDrainPlan(of agents: [NodeName]) -> Plan {
    let names = Set(agents)
    let selected = vms.filter { names.contains($0.node.name) }
    let stopped = (inventory.hasRunningQuorum() ? selected : []).filter { agent in
      agent.transition != .keep && agent.vm.flatMap { blueprint.reason(toRecreate: $0) } == nil
    }
    let running = selected.filter { $0.transition == .keep }
    let steps =
      infrastructureSteps(stopped)
      + (stopped + running).flatMap(starts.steps).filter { $0.id.kind != .reactivate }
    let returns = agents.map { step(.reactivate, $0, reason: "return it to service") }
    return powerPlan(
      steps + returns, of: names,
      refusals: stopped.compactMap(startRefusal) + hostChecks.refusals(starting: stopped)
    )
  }

  private func isResting(_ nodeState: NodeState) -> Bool {
    nodeState.drain != nil && nodeState.vm?.record.state != .running
  }

  /// Returns the drains of the agents that stop, unless no agent stays that could take their tasks.
  private func drainSteps(stopping selected: [NodeState]) -> [PlannedStep] {
    let names = Set(selected.map(\.node.name))
    let serving = nodeStates.filter {
      $0.node.role.isAgent
        && ($0.node.existing != nil
          || $0.vm.map { $0.record.state == .running && !$0.metadata.awaitsInstallation } == true)
    }
    let roles = Set(
      serving.filter { !names.contains($0.node.name) && $0.drain == nil }.map(\.node.role))
    guard inventory.hasRunningQuorum() else { return [] }
    return serving.map(\.node).filter { names.contains($0.name) && roles.contains($0.role) }.map {
      step(.drain, $0.name, reason: "move its tasks first")
    }
  }

  /// Returns the step that runs the command of `--check` on the first running node to restart.
  private func checkSteps(before restarts: [PlannedStep], among selected: [NodeState])
    -> [PlannedStep]
  {
    guard request.patch.check != nil else { return [] }
    let running = Set(selected.filter { $0.transition == .keep }.map(\.node.name))
    let first = restarts.compactMap(\.id.node).first(where: running.contains)
    return first.map { [step(.check, $0, reason: "must pass before the first restart")] } ?? []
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
    return blueprint.reason(toRecreate: vm)
  }

  private var starts: StartPlanner { StartPlanner(blueprint: blueprint, step: step) }

  private var restarts: RestartPlanner {
    RestartPlanner(blueprint: blueprint, masterOrder: observed.masterOrder, step: step)
  }
}

extension Blueprint {
  /// Returns why `up` must create the VM again before it can serve, or nil if it need not.
  package func reason(toRecreate vm: VM) -> String? {
    let isWiped =
      vm.metadata.generation < generation(of: vm.metadata.node) || vm.metadata.awaitsNewSystemDisk
    return isWiped ? "a wipe was interrupted" : vm.record.disposableDiskReason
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

extension DrainRecord {
  func warning(leavingOff agent: NodeName) -> String {
    "\(agent) stays off until \(dcosforge: ["drain", agent, "--undo"]); it is drained \(self)"
  }
}
