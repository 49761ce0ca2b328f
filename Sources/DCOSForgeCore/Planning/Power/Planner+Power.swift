package import ForgeModel

/// The commands that change only whether VMs run.
package enum PowerAction: String, CaseIterable, Sendable {
  case stop, start, restart

  package var command: Command {
    switch self {
    case .stop: .stop
    case .start: .start
    case .restart: .restart
    }
  }
}

extension Planner {
  /// The plan of `stop`, `start` or `restart`: VMs stay as they are defined.
  package func plan(_ action: PowerAction, of nodes: [NodeSpec], mode: StopMode = .graceful) -> Plan
  {
    let all = spec.nodes.filter { $0.existing == nil }.map(powerSituation)
    let unlocated = observed.unlocatedNodes(of: spec).map(\.name)
    let names = Set(nodes.map(\.name)).subtracting(unlocated)
    var selected = all.filter { names.contains($0.node.name) }
    guard action != .stop else { return powerPlan(stopSteps(selected, mode), of: names) }

    let places = Set(selected.map { placement[$0.node.name] }).sorted()
    let refusals =
      selected.compactMap(startRefusal)
      + places.flatMap { hostChecks(selected, on: $0).flatMap(\.refusals) }
      + drainRefusals(restarting: nodes)
    var steps = places.flatMap(infrastructureSteps)
    if action == .start {
      steps += selected.flatMap(startSteps) + selected.flatMap(settingsSteps)
    } else {
      for index in selected.indices { selected[index].rolls = true }
      steps += restartSteps(selected, after: steps.map(\.id)).map {
        $0.with(.restart(mode, appliesChanges: false))
      }
    }

    let offline = all.filter { !names.contains($0.node.name) && $0.transition != .keep }
    let masters = all.filter { $0.node.role == .master }
    let isUninstalled = (selected + masters).contains {
      $0.vm?.mark.pending.contains(.installation) == true
    }
    var warnings: [String] = []
    if let master = offline.first(where: { $0.node.role == .master }) {
      let state = unlocated.contains(master.node.name) ? "may not be" : "is not"
      warnings = ["health is not checked: \(master.node.name) \(state) running"]
    } else if isUninstalled {
      warnings = ["health is not checked: `dcosforge up` has yet to install DC/OS"]
    } else {
      if action == .start, masters.contains(where: { $0.transition != .keep }) {
        steps.append(step(.quorum, reason: "the masters must elect a leader again"))
      }
      let excluded = unselectedAgents(names).union(offline.map(\.node.name))
      steps.append(
        step(.health, reason: "verify that every component is healthy", requires: steps.map(\.id))
          .with(.health(excluded: excluded)))
    }
    return powerPlan(steps, of: names, refusals: refusals, warnings: warnings)
  }

  /// Starts those of these VMs that are stopped and can start, and waits only for their logins.
  package func startPlan(of nodes: [NodeSpec]) -> Plan {
    let stopped = nodes.filter { $0.existing == nil }.map(powerSituation).filter {
      $0.transition != .keep && startRefusal($0) == nil
    }
    let places = Set(stopped.map { placement[$0.node.name] }).sorted()
    // Reactivation needs a leading master.
    let steps =
      stopped.flatMap(startSteps).filter { $0.id.kind != .reactivate }
      + stopped.flatMap(settingsSteps)
    return powerPlan(
      places.flatMap(infrastructureSteps) + steps, of: Set(stopped.map(\.node.name)),
      refusals: places.flatMap { hostChecks(stopped, on: $0).flatMap(\.refusals) })
  }

  private func unselectedAgents(_ selected: Set<NodeName>) -> Set<NodeName> {
    Set(spec.nodes.filter(\.role.isAgent).map(\.name)).subtracting(selected)
  }

  private func powerSituation(_ node: NodeSpec) -> Situation {
    var situation = situation(node)
    let record = situation.vm?.record
    let runs = record?.state == .running && record?.isLinkDown == false
    situation.transition = runs ? .keep : .start(record?.state ?? .shutoff, [])
    situation.rolls = false
    return situation
  }

  private func powerPlan(
    _ steps: [PlannedStep], of selected: Set<NodeName>, refusals: [ForgeError] = [],
    warnings: [String] = []
  ) -> Plan {
    var plan = Plan(ordering: steps, refusals: refusals, warnings: warnings)
    if command != .stop { plan.warnings += keyWarnings(on: selected) }
    plan.needsConfirmation = !plan.losses.isEmpty
    plan.placement = placement
    plan.unasked = unselectedAgents(selected)
    return plan.skippingUnlocated(observed, of: spec)
  }

  /// Agents first, so that ZooKeeper serves as long as anyone writes; then its followers; its
  /// leader, which has every transaction; and last the bootstrap node, which may serve the time.
  private func stopSteps(_ situations: [Situation], _ mode: StopMode) -> [PlannedStep] {
    // A saved guest is stopped enough for `stop`, but its disks are not consistent.
    let stopsSaved = command == .snapshot || mode == .forced
    let on = Set(
      situations.compactMap(\.vm).filter {
        stopsSaved ? $0.record.state.hasMemory : $0.record.state.isOn
      }.map(\.mark.node))
    let masters = orderedMasters
    let groups = [
      spec.nodes.filter(\.role.isAgent), Array(masters.dropLast()), Array(masters.suffix(1)),
      spec.nodes(.bootstrap),
    ].map { $0.map(\.name).filter(on.contains) }.filter { !$0.isEmpty }
    return zip(groups, [[]] + groups).flatMap { group, before in
      group.map {
        step(.stop, $0, reason: "VM is running", requires: before.map { StepID(.stop, $0) }).with(
          .stop(mode))
      }
    }
  }

  private func startRefusal(_ situation: Situation) -> ForgeError? {
    let node = situation.node
    if node.role == .master, situation.vm == nil || missingDisk(of: node) != nil,
      let refusal = lostMajorityRefusal
    {
      return refusal
    }
    let why: String
    if let vm = situation.vm {
      if !vm.record.state.isOn, observed.strays.contains(node.name) {
        return observed.hostError(
          "answers although its VM is off: it may have migrated", on: ["\(node.name)"])
      }
      if let refusal = restoreRefusal(vm.mark) ?? unrecordedWipeRefusal(situation) {
        return refusal
      }
      let isWiped =
        vm.mark.generation < blueprint.generation(node) || vm.mark.pending.contains(.reimage)
      guard let reason = isWiped ? "a wipe was interrupted" : vm.record.whyUnusable else {
        let starts = command == .restart || situation.transition != .keep
        return brokenRefusal(situation)?.0 ?? missingDataRefusal(situation)
          ?? (starts ? usageRefusal(starting: vm) : networkUsage.duplicateRefusal(node.name))
      }
      why = reason
    } else {
      why = "VM does not exist"
    }
    return ForgeError(
      .refused, "has no VM that can be started", on: node.name.description, observed: why,
      next: [.run("up", to: "create it")])
  }
}
