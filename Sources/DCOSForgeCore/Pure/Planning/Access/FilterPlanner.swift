import ForgeModel
import ForgeNodeProtocol

/// The planner for the packet filters of the nodes that a run inspects.
struct FilterPlanner {
  private let inventory: ClusterInventory
  private let observed: ObservedCluster
  private let nodeStates: [NodeState]
  private let step: StepFactory
  /// The filter during the run. It accepts the VMs that are leaving, so that they can be drained.
  let filter: PacketFilter?
  /// The addresses of the cluster file's nodes that the filters accept, even without a VM.
  private let expected: Set<IPv4Address>
  private var needs: [NodeName: Need] = [:]
  private var spec: ClusterSpec { inventory.spec }
  private var access: Access { inventory.blueprint.access }

  private enum Need {
    /// A filter that is missing or not in force, or whose state is unknown.
    case load(String)
    case update
  }

  init(
    _ inventory: ClusterInventory, _ observed: ObservedCluster, _ nodeStates: [NodeState],
    step: StepFactory
  ) {
    self.inventory = inventory
    self.observed = observed
    self.nodeStates = nodeStates
    self.step = step
    let network = inventory.blueprint.access.network
    let removed = AllowList(network?.removed ?? [])
    // An outdated file may list a node that has left since.
    let nodes =
      inventory.request.converges
      ? inventory.spec.nodes.filter {
        $0.existing == nil || !removed.covers(AllowedSource(IPRange($0.address)))
      } : observed.unlocatedNodes(of: inventory.spec)
    let expected = Set(nodes.map(\.address))
    self.expected = expected
    filter = network.map {
      PacketFilter($0, vms: expected.union(inventory.owned.map(\.metadata.address)))
    }
    guard let filter else { return }
    for nodeState in nodeStates {
      let need = need(of: nodeState, filter)
      needs[nodeState.node.name] = need
    }
  }

  private func need(of nodeState: NodeState, _ filter: PacketFilter) -> Need? {
    guard let facts = nodeState.facts else {
      return nodeState.needsRollingRestart ? nil : nodeState.missingFactsReason.map(Need.load)
    }
    guard let report = facts.filter else { return nil }
    switch report.state {
    case .absent where report.isInUse:
      return access.isNetworkRecorded ? .load("accepts other machines") : nil
    case .absent: return .load("has no packet filter")
    case .unloaded: return .load("its packet filter is not in force")
    case .failed: return .load("its packet filter did not load, so only SSH is open")
    case .loaded(let digest):
      if !nodeState.keepsSystemSetup,
        facts.prerequisites.contains(where: { $0.item == "firewalld" && $0.needsFix })
      {
        return .load("stopping firewalld erases its packet filter")
      }
      return digest == filter.digest || !access.isNetworkRecorded ? nil : .update
    }
  }

  /// Returns why `repair` must load the filter of a node that has responded.
  func problem(of nodeState: NodeState) -> String? {
    switch nodeState.facts?.filter?.isInUse == true ? needs[nodeState.node.name] : nil {
    case .load(let reason)?: reason
    case .update?: "its packet filter is out of date"
    case nil: nil
    }
  }

  /// Returns the steps that precede any installation.
  var steps: [PlannedStep] {
    guard let filter else { return [] }
    var steps: [PlannedStep] = []
    var outdated: [NodeName] = []
    for name in nodeStates.map(\.node.name) {
      switch needs[name] {
      case .load(let reason)?: steps.append(step(.filter, name, reason: reason))
      case .update?: outdated.append(name)
      case nil: break
      }
    }
    // The masters and the bootstrap node are inspected by every run, and stand for the others.
    let isChanged = nodeStates.contains {
      $0.transition == .create
        || !$0.node.role.isAgent && $0.facts != nil && needs[$0.node.name] != nil
    }
    let update = FilterUpdate(
      filter: filter, unselected: isChanged || access.removesAddresses ? runningUninspected : [],
      selected: outdated)
    guard case let nodes = update.unselected + outdated, !nodes.isEmpty else { return steps }
    return [step(.updateFilters(update), reason: "out of date on \(nodes.nodeSet)")] + steps
  }

  /// What the run's change of the record cuts off.
  var losses: [Loss] {
    filter.map {
      FilterLosses(
        filter: $0, access: access, nodeStates: nodeStates, unread: runningUninspected,
        agents: observed.agentList
      ).all
    } ?? []
  }

  private var runningUninspected: [NodeName] {
    spec.nodes.filter {
      observed.uninspected.contains($0.name)
        && ($0.existing != nil || inventory.vm(of: $0.name)?.record.state == .running)
    }.map(\.name)
  }

  /// Returns the step that shuts out the VMs which `others` remove, unless a node has their
  /// address.
  func pruningSteps(after others: [PlannedStep]) -> [PlannedStep] {
    guard let filter else { return [] }
    let removed = Set(
      others.filter { [.retire, .remove, .machine].contains($0.id.kind) }.map(\.id.node))
    let staying = inventory.owned.map(\.metadata).filter { !removed.contains($0.node) }
    let last = PacketFilter(filter.access, vms: expected.union(staying.map(\.address)))
    guard last != filter else { return [] }
    let gone = filter.nodes.subtracting(last.nodes).sorted().map(\.description)
    let update = FilterUpdate(
      filter: last, unselected: runningUninspected, selected: nodeStates.map(\.node.name))
    return [
      step(.pruneFilters(update), reason: "refuse \(gone.brief)", requires: others.map(\.id))
    ]
  }

  /// Makes the steps in which a node needs the masters or the bootstrap node wait for the filters
  /// of those that have old disks. A new disk's filter accepts every node from the start.
  func waitingForAdmission(_ steps: [PlannedStep]) -> [PlannedStep] {
    let filters = nodeStates.filter {
      !$0.node.role.isAgent && (!$0.transition.createsVM || $0.reusesSystemDisk)
    }.map { StepID(.filter, $0.node.name) }
    return steps.map { step in
      var step = step
      if step.id.kind == .fetch { step.requires += filters }
      if [.time, .preparedLayer, .reactivate].contains(step.id.kind) { step.after += filters }
      return step
    }
  }

  var warnings: [String] {
    func nodes(where isMeant: (FilterReport) -> Bool) -> [NodeName] {
      nodeStates.filter { $0.facts?.filter.map(isMeant) == true }.map(\.node.name)
    }
    guard filter != nil else {
      let filtered = nodes { $0.state != .absent }
      return filtered.isEmpty
        ? [] : ["\(filtered.nodeSet): packet filters are not updated unless network.allow is set"]
    }
    guard !access.isNetworkRecorded, inventory.request.command != .up else { return [] }
    let open = nodes { $0.state == .absent && $0.isInUse }
    let up = "\(dcosforge: "up")"
    if !open.isEmpty { return ["\(open.nodeSet): open to other machines until \(up) closes them"] }
    return access.withholdsAllowList && nodeStates.contains(where: \.transition.createsVM)
      ? ["new nodes get network.allow only from \(up)"] : []
  }
}
