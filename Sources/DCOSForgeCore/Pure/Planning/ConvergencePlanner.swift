import ForgeModel
import ForgeNodeProtocol

/// The planner that brings the nodes in line with the cluster file, for `up`, `wipe` and `repair`.
struct ConvergencePlanner {
  private let inventory: ClusterInventory
  private let observed: ObservedCluster
  private let nodeStates: [NodeState]
  private let recovery: RebuildPlanner
  private let settings: SettingsPlanner
  private let access: AccessPlanner
  private let upgrades: UpgradePlanner
  private let machines: MachinePlanner
  private let installation: InstallPlanner
  private let restarts: RestartPlanner
  private let hosts: HypervisorPlanner
  private let step: StepFactory

  init(
    _ inventory: ClusterInventory, _ observed: ObservedCluster, _ found: [NodeState],
    _ recovery: RebuildPlanner, _ settings: SettingsPlanner, _ access: AccessPlanner,
    _ step: StepFactory
  ) {
    self.inventory = inventory
    self.observed = observed
    self.recovery = recovery
    self.settings = settings
    self.access = access
    let blueprint = inventory.blueprint
    let rebuilds = recovery.rebuild != nil
    let due = UpgradeDecision(found, blueprint, observed)
    let mayUpgrade = blueprint.request.command.canRunStep(.upgradeMasters) && !rebuilds
    let defers = !due.nodes.isEmpty && !mayUpgrade
    let upgrade = defers ? UpgradeDecision([], wanted: "") : due
    let step = step.upgrading(upgrade.nodes.filter(\.role.isAgent))
    self.step = step
    // An upgrade needs each node's actual version, so it cannot rely on the VMs' metadata.
    nodeStates = upgrade.nodes.isEmpty ? found.assumingInstalled : found
    let drift = DriftReview(
      blueprint: blueprint, upgrade: upgrade, drifts: observed.drifts,
      agentList: observed.agentList, leaving: Set(inventory.departed.map(\.metadata.address)))
    upgrades = UpgradePlanner(
      blueprint: blueprint, nodeStates: nodeStates, upgrade: upgrade, defersUpgrade: defers,
      defersBegunUpgrade: defers && due.isBegun,
      drift: drift, restingCount: observed.restingAgents(blueprint).count, step: step)
    let removals = RemovalPlanner(
      inventory: inventory, nodes: observed.nodes,
      startingMasterSteps: nodeStates.startingMasterSteps,
      rebuildsMasters: rebuilds, erasure: ErasurePlanner(inventory: inventory, step: step),
      step: step)
    machines = MachinePlanner(
      inventory: inventory, masters: nodeStates.masters,
      unlistedMasters: recovery.lostMajority?.unlisted ?? [], removals: removals,
      starts: StartPlanner(blueprint: blueprint, step: step), step: step)
    installation = InstallPlanner(
      blueprint: blueprint, placement: inventory.placement, nodeStates: nodeStates,
      upgrade: upgrade, defersUpgrade: defers,
      needsQuorumVerification: rebuilds
        || inventory.owned.contains(where: \.metadata.awaitsQuorumVerification)
        || found.masters.contains(where: \.keepsDataDisks), step: step)
    restarts = RestartPlanner(blueprint: blueprint, masterOrder: observed.masterOrder, step: step)
    hosts = HypervisorPlanner(inventory: inventory, step: step)
  }

  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }
  private var filters: FilterPlanner { access.filters }
  private var erasure: ErasurePlanner { machines.removals.erasure }

  func plan() -> Plan {
    if case .machines(let nodes) = request.extent { return machinesPlan(of: Set(nodes)) }
    if let refusal = inventory.ownership.refusal ?? existing(nodeStates).unsupportedRefusal {
      return Plan(refusing: refusal)
    }
    let steps = steps()
    let conflicts = UsageRefusals(inventory: inventory)
    let files = files.checks(steps, nodeStates)
    let retirementRefusals = steps.filter { $0.id.kind == .retire }.compactMap {
      $0.id.node.flatMap(inventory.vm).flatMap(conflicts.retirementRefusal)
    }
    let stepRefusals =
      conflicts.erasureRefusals(steps) + files.refusals + retirementRefusals
      + unnamedNodeRefusals(steps)
    var refusals = nodeRefusals() + stepRefusals.map { Refusal($0) }
    // Without the cluster's SSH keys, the VMs may be someone else's, so no other advice about them
    // is safe.
    if let error = inventory.ownership.missingKeys,
      refusals.contains(where: { $0.error.code == .keysMissing })
    {
      return Plan(refusing: error.asRefusal)
    }
    // A lost majority of masters is reported only if no other refusal, such as one about a renamed
    // master, may explain the loss.
    if refusals.allSatisfy(\.isFixedByNewVM), let refusal = recovery.refusal {
      refusals = [Refusal(refusal)]
    }
    // Refusals that replacing a VM would resolve come last, because a VM is replaced only once
    // nothing else is refused.
    let blocking = refusals.filter { !$0.isFixedByNewVM }
    let replaceable = refusals.filter(\.isFixedByNewVM)
    var plan = Plan(
      ordering: steps, refusals: (blocking + replaceable).map(\.error),
      warnings: warnings(nodeStates),
      nodesNeedingNewVM: blocking.isEmpty ? replaceable.compactMap(\.brokenVM) : [], unseen: unseen)
    plan.placement = inventory.placement
    plan.rebuildsMasters = recovery.rebuild != nil
    plan.warnings += filters.warnings
    plan.warnings += files.warnings + recovery.warnings + restoreWarnings
    let resting = observed.restingAgents(inventory.blueprint)
    plan.warnings += observed.uninspected.subtracting(request.extent.uninspected(of: spec)).sorted()
      .map { name in
        resting[name]?.warning(leavingOff: name)
          ?? "\(name) has an unfinished wipe, and is left alone; see \(dcosforge: "status")"
      }
    plan.isEmulated = spec.hypervisors.contains { hypervisor in
      observed.hosts[hypervisor.name].map { !hypervisor.usesKVM(on: $0) } ?? false
    }
    plan.uninspected = observed.uninspected
    plan.parallel = spec.parallel(on: observed.hosts)
    plan.createsCluster =
      inventory.owned.isEmpty && inventory.keptDisks.isEmpty
      && steps.contains { $0.id.kind == .installMaster }
    let returning = Set(
      nodeStates.filter { $0.reusesSystemDisk || $0.outcome == .newSystemDisk }.map(\.node))
    let erased = Set(steps.flatMap(\.erasedDisks))
    plan.keptDisks = inventory.keptDisks.filter { disk in
      !erased.contains(disk.id)
        && !returning.contains {
          $0.name == disk.node && inventory.blueprint.generation($0) == disk.generation
        }
    }
    return plan.until(request.extent.lastStage)
  }

  /// Plans only these nodes' VMs, up to their first SSH login, as for `wipe` without `--rejoin`.
  private func machinesPlan(of nodes: Set<NodeName>) -> Plan {
    let selected = machines.withLayers(
      nodeStates.filter { nodes.contains($0.node.name) }, installation.packagesForLayers)
    var steps = hosts.sharedSteps(selected) + selected.flatMap(nodeSteps)
    steps += selected.flatMap(settings.steps)
    let files = files.checks(steps, selected)
    let vms = MachineRefusals(inventory: inventory)
    steps.removeAll { $0.id.kind.stage > .machines && $0.id.kind != .markGone }
    // Without a Mesos leader, a drained agent stays deactivated until the next `start` or `up`.
    let starting = selected.filter { !$0.transition.createsVM || $0.reusesSystemDisk }
    if !inventory.hasRunningQuorum(starting: starting.map(\.node.name)) {
      steps.removeAll { $0.id.kind == .reactivate }
    }
    // The quorum is checked again before a master's old disks are erased, because this plan has no
    // health check and another master may have failed unnoticed.
    let masters = selected.filter {
      machines.removals.needsQuorumGuard($0)
        && $0.vm.map { $0.metadata.lifecycle.replacement?.wasUninstalled != true } == true
    }
    steps += erasure.steps(
      selected, requiring: steps.withoutLayers, guarding: masters.map(\.node.name))
    var plan = Plan(
      ordering: steps, refusals: vms.machineRefusals(selected) + vms.removedNodeRefusals,
      warnings: warnings(selected) + files.warnings, unseen: unseen)
    plan.placement = inventory.placement
    plan.refusals += UsageRefusals(inventory: inventory).erasureRefusals(steps) + files.refusals
    if !request.force, let refusal = recovery.refusal { plan.refusals.append(refusal) }
    return plan
  }

  private func nodeSteps(_ nodeState: NodeState) -> [PlannedStep] {
    machines.steps(nodeState) + installation.preparationSteps(nodeState)
  }

  /// Returns the steps by phase. The phases overlap as far as `StepCatalog`'s dependencies allow.
  private func steps() -> [PlannedStep] {
    let diskWipes = SystemDiskWipePlanner(request: request, assessor: step.assessor, step: step)
    // 1. Create the network and the storage pool, upload the base image, and record who has access.
    var steps =
      hosts.sharedSteps(nodeStates) + hosts.migrationSteps(nodeStates) + access.recordSteps
    func stepsSoFar() -> [PlannedStep] { steps.withoutLayers }
    // 2. Remove each VM that is replaced, create or start the VMs, and prepare their systems.
    steps += machines.withLayers(nodeStates, installation.packagesForLayers).flatMap {
      nodeSteps($0) + settings.steps($0)
    }
    steps += access.uninspectedSteps + filters.steps
    // 3. Install or upgrade DC/OS: the bootstrap node, the masters, the quorum check, the agents.
    steps += installation.installSteps + upgrades.steps + installation.scriptSteps
    // 4. Recover from the loss of a majority of masters, and replace the system disks of agents
    //    that keep their data disks.
    steps += recovery.steps(nodeStates) + nodeStates.flatMap(diskWipes.steps)
    // 5. Apply new attributes and VM sizes, and retire the agents that left the cluster file.
    steps += attributes(nodeStates).steps + restarts.rejoinSteps(nodeStates)
    steps += SitePlanner(nodeStates: nodeStates, step: step).steps
    steps += restarts.steps(nodeStates, after: stepsSoFar().map(\.id))
    steps += machines.removals.retirementSteps(requiring: stepsSoFar().map(\.id))
    steps = filters.waitingForAdmission(steps + filters.pruningSteps(after: stepsSoFar()))
    // 6. Make the removal of each VM wait until its node is known to be able to rejoin the cluster,
    //    which needs a quorum.
    if recovery.rebuild == nil {
      steps = RejoinGates(blueprint: inventory.blueprint, nodeStates: nodeStates).applied(to: steps)
    } else {
      steps = recovery.installingSurvivorsFirst(steps)
    }
    // 7. Check the cluster's health, and run a trial task on each new agent.
    var health = step.health(requiring: stepsSoFar(), excluding: observed.uninspected)
    if !observed.uninspected.isEmpty { health.reason += " on the selected nodes" }
    let trial = TrialPlanner(
      request: request, spec: spec, owned: inventory.owned, nodeStates: nodeStates,
      uninspected: observed.uninspected, hasLostMajority: recovery.lostMajority != nil, step: step)
    steps += [health] + trial.steps(beside: health)
    // 8. Erase the old disks of wiped nodes, last, so that a failed wipe still has them.
    return steps + erasure.steps(nodeStates, requiring: stepsSoFar())
  }

  private func unnamedNodeRefusals(_ steps: [PlannedStep]) -> [ForgeError] {
    guard request.command == .wipe else { return [] }
    let named = Set(request.wiping + request.keepingDataDisks)
    return steps.compactMap { step in
      guard let node = step.id.node, !named.contains(node),
        [.remove, .systemDiskWipe, .machine].contains(step.id.kind),
        step.id.kind != .machine || step.losses.contains(where: \.losesData),
        // A wipe that names one lost master asks for a rebuild, which may recreate the others too.
        recovery.rebuild == nil || spec.node(node)?.role != .master || step.id.kind == .remove
      else { return nil }
      return ForgeError(
        .refused, "would have to be replaced too, but this wipe does not name it", on: "\(node)",
        observed: step.reason, next: [.run(["up", node], to: "bring it back first")],
        disposition: .final)
    }
  }

  private func nodeRefusals() -> [Refusal] {
    let existing = existing(nodeStates)
    let vms = MachineRefusals(inventory: inventory)
    // If nodes of an imported cluster are not adopted yet, or its upgrade needs a bootstrap node
    // that it lacks, report only that, because no other reason to refuse the plan can be judged
    // until it is resolved.
    if let refusal = existing.unadoptedRefusal ?? upgrades.bootstrapRefusal {
      return [Refusal(refusal)]
    }
    if let refusal = upgrades.drift.refusal {
      return ([refusal] + upgrades.refusals).map { Refusal($0) }
    }
    let broken = nodeStates.compactMap { nodeState -> Refusal? in
      guard let (error, _) = nodeState.brokenNodeRefusal else { return nil }
      // dcosforge cannot replace a machine that it did not create.
      return Refusal(error, brokenVM: nodeState.node.existing == nil ? nodeState.node.name : nil)
    }
    let others: [[ForgeError]] = [
      restoreRefusals, vms.removedNodeRefusals, images(nodeStates).refusals,
      existing.inspectionRefusals,
      upgrades.refusals, nodeStates.compactMap(restarts.reservationRefusal),
    ]
    return vms.machineRefusals(nodeStates).map { Refusal($0) } + broken
      + others.joined().map { Refusal($0) }
  }

  /// A refusal if an interrupted `restore` keeps ZooKeeper stopped on a master that stays. A master
  /// without a VM must get one first, because the restore needs it.
  private var restoreRefusals: [ForgeError] {
    let fenced = nodeStates.masters.filter {
      $0.facts?.isFenced == true && $0.facts?.rebuild == nil && !$0.transition.createsVM
    }
    guard !fenced.isEmpty, recovery.rebuild == nil,
      !nodeStates.masters.contains(where: { $0.transition == .create })
    else { return [] }
    let restore = UnfinishedRestore(among: fenced.compactMap(\.facts?.restoring))
    var refusal = (restore ?? UnfinishedRestore(.stopped, nil)).error(on: spec.name)
    refusal.observed = "it keeps ZooKeeper stopped on \(fenced.map(\.node.name).nodeSet)"
    return [refusal]
  }

  private var restoreWarnings: [String] {
    let restore = UnfinishedRestore(among: nodeStates.masters.compactMap(\.facts?.restoring))
    guard let restore, restoreRefusals.isEmpty, recovery.rebuild == nil else { return [] }
    return ["a restore is unfinished; \(restore.remedy.text)"]
  }

  private func warnings(_ nodes: [NodeState]) -> [String] {
    let warnings: [[String]] = [
      nodes.filter(\.replacesDisks).flatMap { MissingDiskReview($0, inventory).warnings },
      nodes.filter { !$0.transition.createsVM }.compactMap {
        MissingDiskReview($0, inventory).lastCopyError
      }.map { "\($0.subject): \($0.summary); see \(dcosforge: "repair")" },
      upgrades.warnings, upgrades.drift.warnings, existing(nodes).cloneWarnings,
      restarts.resizeWarnings(nodes), images(nodes).warnings,
      KeptDiskReview(inventory: inventory).unappliedChangeWarnings(nodes),
      attributes(nodes).warnings, SitePlanner(nodeStates: nodes, step: step).warnings,
      settings.warnings(nodes, uninspected: observed.uninspected), hosts.pinWarnings(nodes),
      machines.sizeWarnings(nodes), machines.removals.retirementWarnings, erasure.warnings(nodes),
      HostChecks(inventory: inventory).all(for: nodes).flatMap(\.warnings),
    ]
    return warnings.flatMap(\.self)
  }

  private var unseen: [NodeName: String] {
    // Unreachable nodes that are due for a restart are omitted from the nodes whose state the plan
    // had to guess, because their restart is planned either way.
    let restarting = Set(nodeStates.filter(\.needsRollingRestart).map(\.node.name))
    return observed.nodes.filter { !restarting.contains($0.key) }.compactMapValues { inside in
      if case .unreachable(let error) = inside { error.summary } else { nil }
    }
  }

  private var files: FileReview {
    FileReview(
      blueprint: inventory.blueprint, placement: inventory.placement, nodeStates: nodeStates)
  }

  private func existing(_ nodes: [NodeState]) -> ExistingMachineReview {
    ExistingMachineReview(spec: spec, nodeStates: nodes)
  }

  private func images(_ nodes: [NodeState]) -> ImageReview {
    ImageReview(
      inventory: inventory, nodeStates: nodes, isUpgrading: !upgrades.upgrade.nodes.isEmpty)
  }

  private func attributes(_ nodes: [NodeState]) -> AttributePlanner {
    AttributePlanner(spec: spec, request: request, nodeStates: nodes, step: step)
  }
}

private struct Refusal {
  let error: ForgeError
  let brokenVM: NodeName?

  init(_ error: ForgeError, brokenVM: NodeName? = nil) {
    self.error = error
    self.brokenVM = brokenVM
  }

  var isFixedByNewVM: Bool { brokenVM != nil }
}

extension [PlannedStep] {
  /// The steps except those that build a layer, which only saves time and must not block others.
  fileprivate var withoutLayers: [PlannedStep] {
    filter { $0.id.kind != .layerBuilder && $0.id.kind != .preparedLayer }
  }
}
