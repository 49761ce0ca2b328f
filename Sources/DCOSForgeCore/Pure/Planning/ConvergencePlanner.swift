import ForgeModel

/// The plan that brings nodes to what the files say: that of `up`, `wipe` and most of `repair`.
struct ConvergencePlanner {
  private let inventory: ClusterInventory
  private let observed: ObservedCluster
  private let nodeStates: [NodeState]
  private let recovery: RebuildPlanner
  private let settings: SettingsPlanner
  private let upgrades: UpgradePlanner
  private let machines: MachinePlanner
  private let installation: InstallPlanner
  private let restarts: RestartPlanner
  private let hosts: HypervisorPlanner
  private let step: StepFactory

  init(
    _ inventory: ClusterInventory, _ observed: ObservedCluster, _ found: [NodeState],
    _ recovery: RebuildPlanner, _ settings: SettingsPlanner, _ step: StepFactory
  ) {
    self.inventory = inventory
    self.observed = observed
    self.recovery = recovery
    self.settings = settings
    let blueprint = inventory.blueprint
    let rebuilds = recovery.rebuild != nil
    let due = UpgradeDecision(found, blueprint, observed)
    let defers = !due.nodes.isEmpty && (!blueprint.request.command.may(.upgradeMasters) || rebuilds)
    let upgrade = defers ? UpgradeDecision([], wanted: "") : due
    let step = step.upgrading(upgrade.nodes.filter(\.role.isAgent))
    self.step = step
    // An upgrade must know what each node runs.
    nodeStates = upgrade.nodes.isEmpty ? found.assumingInstalled : found
    let drift = DriftReview(
      blueprint: blueprint, upgrade: upgrade, drifts: observed.drifts,
      agentList: observed.agentList, leaving: Set(inventory.departed.map(\.metadata.address)))
    upgrades = UpgradePlanner(
      blueprint: blueprint, nodeStates: nodeStates, upgrade: upgrade, defersUpgrade: defers,
      drift: drift, step: step)
    let removals = RemovalPlanner(
      inventory: inventory, nodes: observed.nodes, comingMasters: nodeStates.comingMasters,
      rebuildsMasters: rebuilds, erasure: ErasurePlanner(inventory: inventory, step: step),
      step: step)
    machines = MachinePlanner(
      inventory: inventory, masters: nodeStates.masters,
      unlistedMasters: recovery.lostMajority?.unlisted ?? [], removals: removals,
      starts: StartPlanner(blueprint: blueprint, step: step), step: step)
    installation = InstallPlanner(
      blueprint: blueprint, placement: inventory.placement, nodeStates: nodeStates,
      upgrade: upgrade, defersUpgrade: defers,
      isUnproved: rebuilds || inventory.owned.contains(where: \.metadata.awaitsProof)
        || found.masters.contains(where: \.keepsDataDisks), step: step)
    restarts = RestartPlanner(blueprint: blueprint, masterOrder: observed.masterOrder, step: step)
    hosts = HypervisorPlanner(inventory: inventory, step: step)
  }

  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }
  private var erasure: ErasurePlanner { machines.removals.erasure }

  func plan() -> Plan {
    if case .machines(let nodes) = request.extent { return machinesPlan(of: Set(nodes)) }
    if let refusal = inventory.ownership.refusal ?? existing(nodeStates).unsupportedRefusal {
      return Plan(refusing: refusal)
    }
    let steps = steps()
    let conflicts = UsageRefusals(inventory: inventory)
    let files = files.checks(steps, nodeStates)
    var (refusals, reimages) = refusals()
    refusals += conflicts.erasureRefusals(steps) + files.refusals
    refusals += steps.filter { $0.id.kind == .retire }.compactMap {
      $0.id.node.flatMap(inventory.vm).flatMap(conflicts.retirementRefusal)
    }
    // Advice on anything else would be about VMs that may be someone else's.
    if let error = inventory.ownership.missingKeys,
      refusals.contains(where: { $0.code == .keysMissing })
    {
      return Plan(refusing: error.asRefusal)
    }
    // Other refusals may explain it, such as a master that was renamed or added.
    if refusals.count == reimages.count, let refusal = recovery.refusal {
      refusals = [refusal]
      reimages = []
    }
    // A VM is replaced only once nothing else is refused, so that advice comes last.
    let replaced = Set(reimages.map(\.description))
    refusals =
      refusals.filter { !replaced.contains($0.subject) }
      + refusals.filter { replaced.contains($0.subject) }
    var plan = Plan(
      ordering: steps, refusals: refusals, warnings: warnings(nodeStates),
      reimages: reimages.count == refusals.count ? reimages : [], unseen: unseen)
    plan.placement = inventory.placement
    plan.rebuildsMasters = recovery.rebuild != nil
    plan.warnings += files.warnings + recovery.warnings + plan.blockedKeysWarnings
    plan.isEmulated = spec.hypervisors.contains { hypervisor in
      observed.hosts[hypervisor.name].map { !hypervisor.usesKVM(on: $0) } ?? false
    }
    plan.unasked = observed.unasked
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

  /// Brings some nodes to a fresh machine that answers, and touches no other node.
  private func machinesPlan(of nodes: Set<NodeName>) -> Plan {
    let selected = machines.withLayers(
      nodeStates.filter { nodes.contains($0.node.name) }, installation.packagesForLayers)
    var steps = hosts.sharedSteps(selected) + selected.flatMap(nodeSteps)
    // A VM over old disks may accept keys that have been revoked since.
    steps += selected.filter { !$0.transition.makes || $0.reusesSystemDisk }.flatMap(settings.steps)
    let files = files.checks(steps, selected)
    let vms = MachineRefusals(inventory: inventory)
    steps.removeAll { $0.id.kind.stage > .machines && $0.id.kind != .markGone }
    // Without a health check before the erasure, another master may have failed unnoticed.
    let masters = selected.filter {
      machines.removals.needsQuorumGuard($0)
        && $0.vm?.metadata.pending.contains(.uninstalled) == false
    }
    steps += erasure.steps(selected, after: steps.withoutLayers, guarding: masters.map(\.node.name))
    var plan = Plan(
      ordering: steps, refusals: vms.machineRefusals(selected) + vms.departureRefusals,
      warnings: warnings(selected) + files.warnings, unseen: unseen)
    plan.placement = inventory.placement
    plan.refusals += UsageRefusals(inventory: inventory).erasureRefusals(steps) + files.refusals
    if !request.force, let refusal = recovery.refusal { plan.refusals.append(refusal) }
    return plan
  }

  private func nodeSteps(_ nodeState: NodeState) -> [PlannedStep] {
    machines.steps(nodeState) + installation.preparationSteps(nodeState)
  }

  private func steps() -> [PlannedStep] {
    let reimages = ReimagePlanner(request: request, assessor: step.assessor, step: step)
    var steps = hosts.sharedSteps(nodeStates) + hosts.migrationSteps(nodeStates)
    var everything: [PlannedStep] { steps.withoutLayers }
    steps += machines.withLayers(nodeStates, installation.packagesForLayers).flatMap {
      nodeSteps($0) + settings.steps($0)
    }
    steps += installation.installSteps + upgrades.steps + installation.scriptSteps
    steps += recovery.steps(nodeStates) + nodeStates.flatMap(reimages.steps)
    steps += attributes(nodeStates).steps + restarts.rejoinSteps(nodeStates)
    steps += restarts.steps(nodeStates, after: everything.map(\.id))
    steps += machines.removals.departureSteps(after: everything.map(\.id))
    // A rebuild has no quorum to rejoin.
    if recovery.rebuild == nil {
      steps = RejoinGates(request: request, nodeStates: nodeStates).applied(to: steps)
    } else {
      steps = recovery.installingSurvivorsFirst(steps)
    }
    var health = step.health(after: everything, excluding: observed.unasked)
    if !observed.unasked.isEmpty { health.reason += " on the selected nodes" }
    let trial = TrialPlanner(
      request: request, spec: spec, owned: inventory.owned, nodeStates: nodeStates,
      unasked: observed.unasked, hasLostMajority: recovery.lostMajority != nil, step: step)
    steps += [health] + trial.steps
    return steps + erasure.steps(nodeStates, after: everything)
  }

  /// What stands in the way of the whole run, and the nodes whose reimage takes a refusal away.
  private func refusals() -> ([ForgeError], reimages: [NodeName]) {
    let existing = existing(nodeStates)
    let vms = MachineRefusals(inventory: inventory)
    // These make all others pointless.
    if let refusal = existing.unadoptedRefusal ?? upgrades.bootstrapRefusal {
      return ([refusal], [])
    }
    if let refusal = upgrades.drift.refusal { return ([refusal] + upgrades.refusals, []) }
    let broken = nodeStates.filter { $0.brokenRefusal != nil }
    let refusals: [[ForgeError]] = [
      vms.machineRefusals(nodeStates), broken.compactMap(\.brokenRefusal?.0), vms.departureRefusals,
      images(nodeStates).refusals, existing.inspectionRefusals, upgrades.refusals,
      nodeStates.compactMap(restarts.reservationRefusal),
      restarts.drainRefusals(restarting: nodeStates.filter(\.needsRollingRestart).map(\.node)),
    ]
    return (refusals.flatMap(\.self), broken.map(\.node).filter { $0.existing == nil }.map(\.name))
  }

  private func warnings(_ nodes: [NodeState]) -> [String] {
    let warnings: [[String]] = [
      nodes.filter(\.replacesDisks).flatMap { MissingDiskReview($0, inventory).warnings },
      nodes.filter { !$0.transition.makes }.compactMap {
        MissingDiskReview($0, inventory).lastCopyError
      }.map { "\($0.subject): \($0.summary); see `dcosforge repair`" },
      upgrades.warnings, upgrades.drift.warnings, existing(nodes).cloneWarnings,
      restarts.resizeWarnings(nodes), images(nodes).warnings,
      KeptDiskReview(inventory: inventory).returnWarnings(nodes), attributes(nodes).warnings,
      settings.warnings(nodes, unasked: observed.unasked), hosts.pinWarnings(nodes),
      machines.sizeWarnings(nodes), machines.removals.retirementWarnings, erasure.warnings(nodes),
      HostChecks(inventory: inventory).all(for: nodes).flatMap(\.warnings),
    ]
    return warnings.flatMap(\.self)
  }

  private var unseen: [NodeName: String] {
    // A restart is planned whether or not the node answers.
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

extension [PlannedStep] {
  /// No step waits for a layer that failed, because nothing is amiss with the cluster without it.
  fileprivate var withoutLayers: [PlannedStep] {
    filter { $0.id.kind != .layerBuilder && $0.id.kind != .preparedLayer }
  }
}
