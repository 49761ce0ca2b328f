package import ForgeModel
package import ForgeNodeProtocol

/// A pure function from a request and the wanted and observed cluster to a safety-checked plan.
package struct Planner: Sendable {
  private let file: ClusterSpec
  private let beforeCommit: ObservedCluster
  private let wipe: WipeCommit?
  private let observed: ObservedCluster
  private let inventory: ClusterInventory
  /// The states of only those nodes that the command selects.
  private let nodeStates: [NodeState]
  private let recovery: RebuildPlanner
  private let settings: SettingsPlanner
  private let filters: FilterPlanner
  let step: StepFactory

  package init(
    _ wanted: WantedCluster, observed: ObservedCluster, _ request: Request = Request(),
    _ replacement: Replacement? = nil
  ) {
    let replacement = replacement ?? Replacement(for: request)
    file = wanted.spec
    beforeCommit = observed
    wipe = WipeCommit(wanted, request, replacement, observed)
    var wanted = wanted
    var observed = observed
    wipe?.applyInAdvance(&wanted, &observed)
    // A snapshot includes every VM, even one whose node was removed from the cluster file.
    if request.command == .snapshot {
      wanted.spec.nodes += ClusterIdentity(file).departed(among: observed.domains).map {
        NodeSpec(name: $0.metadata.node, role: $0.metadata.role, address: $0.metadata.address)
      }
    }
    wanted = wanted.completed(from: observed)
      .applying(StoredAccess(wanted.spec, observed), for: request)
    let blueprint = Blueprint(wanted, request, replacement)
    let spec = wanted.spec
    let inventory = ClusterInventory(blueprint, observed)
    observed = observed.translated(for: blueprint)
    self.inventory = inventory
    self.observed = observed
    nodeStates = spec.nodes.filter { !observed.uninspected.contains($0.name) }.map {
      NodeState($0, inventory, observed)
    }
    step = StepFactory(
      spec: spec, request: request, placement: inventory.placement,
      assessor: LossAssessor(inventory: inventory, observed: observed))
    let census = MasterCensus(
      inventory: inventory, masters: nodeStates.masters, nodes: observed.nodes)
    recovery = RebuildPlanner(
      spec: spec, request: request, lostMajority: census.lostMajority, observed: observed,
      step: step)
    settings = SettingsPlanner(blueprint: blueprint, owned: inventory.owned, step: step)
    filters = FilterPlanner(inventory, observed, nodeStates, step: step)
  }

  package var blueprint: Blueprint { inventory.blueprint }
  package var ownership: ClusterOwnership { inventory.ownership }
  package var hasObjects: Bool { inventory.hasObjects }

  package var servedFiles: ServedFiles? {
    if case .facts(let facts)? = file.bootstrap.flatMap({ observed.nodes[$0.name] }) {
      facts.served
    } else {
      nil
    }
  }

  package func plan() -> Plan {
    var plan = WorkloadReview(inventory: inventory, observed: observed, step: step).applied(
      to: unguardedPlan)
    plan.packetFilter = filters.filter
    if blueprint.request.showsAccess { plan.warnings += blueprint.access.warnings }
    if let wipe { plan.commit = .wipe(wipe) }
    for nodeState in nodeStates {
      plan.replacedDisks[nodeState.node.name] = nodeState.replacedDisk(inventory)
      plan.drainedAgents[nodeState.node.name] = nodeState.drained
    }
    plan.needsConfirmation = blueprint.request.needsConfirmation(plan.losses)
    if let refusal = Guards(inventory: inventory, observed: beforeCommit, plan: plan).refusal {
      plan.refusals = [refusal]
      plan.nodesNeedingNewVM = []
    }
    if !plan.refusals.isEmpty, blueprint.access.revokesKeys || blueprint.access.removesAddresses {
      plan.warnings.append("\(dcosforge: "up") revokes keys and addresses even if it is refused")
    }
    return plan
  }

  private var unguardedPlan: Plan {
    let power = PowerPlanner(
      inventory: inventory, observed: observed, nodeStates: nodeStates,
      lostMajorityRefusal: recovery.refusal, step: step)
    let access = AccessPlanner(
      inventory: inventory, observed: observed, nodeStates: nodeStates, filters: filters, step: step
    )
    let erasure = DestroyPlanner(inventory: inventory, assessor: step.assessor, step: step)
    return switch blueprint.request.action {
    case .up, .wipe, .systemDiskWipe, .repair(.machines):
      ConvergencePlanner(inventory, observed, nodeStates, recovery, settings, access, step).plan()
    case .revoke: access.revocationPlan()
    case .followBoots(let nodes, _): access.plan(afterBooting: nodes)
    case .undoWipe:
      UndoPlanner(review: UndoReview(inventory: inventory, observed: observed), step: step).plan()
    case .power(let action, let nodes): power.plan(action, of: nodes)
    case .drain(let agents, _): power.drainPlan(of: agents)
    case .undoDrain(let agents): power.undoDrainPlan(of: agents)
    case .repair(.start): power.startPlan()
    case .repair(.insideNodes(let problems, let awaitsHealth)):
      RepairPlanner(spec: file, step: step).plan(problems, awaitsHealth: awaitsHealth)
    case .restore(let restoration):
      RestorePlanner(spec: file, restoration: restoration, observed: observed, step: step).plan()
        .skippingUnlocatedNodes(observed, of: file)
    case .snapshot(let phase, let name):
      SnapshotPlanner(
        file: file, inventory: inventory, nodeStates: nodeStates,
        stops: power.stopSteps(nodeStates, .graceful), assessor: step.assessor, step: step
      ).plan(phase, of: name)
    case .rotateKeys: RotationPlanner(inventory: inventory, step: step).plan()
    case .deleteDisks(let disks): erasure.plan(deleting: disks, unreachable: observed.unreachable)
    case .destroy(let keepsImage): erasure.destroyPlan(keepingImage: keepsImage)
    }
  }

  package func remedies(avoiding file: InputFile) -> [Remedy] { inventory.remedies(avoiding: file) }

  package func problems(addresses: [NodeName: [IPv4Address]] = [:]) -> [Problem] {
    ProblemFinder(
      inventory: inventory, nodeStates: nodeStates, recovery: recovery,
      hosts: HypervisorPlanner(inventory: inventory, step: step),
      starts: StartPlanner(blueprint: blueprint, step: step), settings: settings, filters: filters
    ).problems(addresses: addresses)
  }

  package func hostChecks(on name: String) -> [HostCheck] {
    HostChecks(inventory: inventory).checks(nodeStates, on: name)
  }

  /// The refusals for `doctor` about VMs' names, addresses and settings that are fixed at creation.
  package var vmRefusals: [ForgeError] {
    let machines = MachineRefusals(inventory: inventory)
    return nodeStates.compactMap {
      MissingDiskReview($0, inventory).lastCopyError ?? machines.machineRefusal($0)
    }
      + ImageReview(inventory: inventory, nodeStates: nodeStates, isUpgrading: false).refusals
      + machines.majorityRefusals(nodeStates) + machines.removedNodeRefusals
  }
}
