import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The planner for the nodes' packet filters.
///
/// A node that is in use and has never had a filter is closed only by `up`, with consent. So is one
/// whose new filter would cut a connection. Every other filter is brought up to date by any command
/// that inspects or boots its node.
struct FilterPlanner {
  private let inventory: ClusterInventory
  private let nodeStates: [NodeState]
  private let uninspected: Set<NodeName>
  private let step: StepFactory
  /// The filter during the run. It accepts the VMs that are leaving, so that they can be drained.
  let filter: PacketFilter?
  private var needs: [NodeName: Need] = [:]
  /// Whether the masters' filters all have another `network.allow` than the cluster file.
  private var isAllowListNew = false
  private var spec: ClusterSpec { inventory.spec }

  private enum Need {
    /// A filter that is missing or not in force, or whose state is unknown.
    case load(String)
    case update
    /// A filter that needs consent. The connections are nil if the node could not list them.
    case close(cutting: [(source: IPRange, port: Int)]?)
  }

  private static let outdated = "nodes or network.allow have changed"
  /// The most connected machines that the losses name.
  private static let shownClients = 20

  init(
    _ inventory: ClusterInventory, _ nodeStates: [NodeState], uninspected: Set<NodeName>,
    step: StepFactory
  ) {
    self.inventory = inventory
    self.nodeStates = nodeStates
    self.uninspected = uninspected
    self.step = step
    filter =
      inventory.spec.isClosed
      ? PacketFilter(inventory.spec, leaving: Set(inventory.owned.map(\.metadata.address))) : nil
    guard let filter else { return }
    var digests: [String] = []
    for nodeState in nodeStates where nodeState.node.role == .master {
      if case .loaded(let digest)? = nodeState.facts?.filter?.state { digests.append(digest) }
    }
    isAllowListNew = !digests.isEmpty && !digests.contains(where: filter.allowsTheSame)
    for nodeState in nodeStates {
      let need = need(of: nodeState, filter)
      needs[nodeState.node.name] = need
    }
  }

  private var keepsAllowList: Bool { inventory.request.isRepair }

  private func need(of nodeState: NodeState, _ filter: PacketFilter) -> Need? {
    guard let facts = nodeState.facts else {
      // The step `restart` updates the filter itself.
      return nodeState.needsRollingRestart ? nil : nodeState.missingFactsReason.map(Need.load)
    }
    guard let report = facts.filter else { return nil }
    let node = nodeState.node
    let cut = report.connections(
      refusedBy: filter, on: node.role)
    switch report.state {
    case .absent: return report.isInUse ? .close(cutting: cut) : .load("has no packet filter")
    case .unloaded: return .load("its packet filter is not in force")
    case .loaded(let digest):
      let changesList = !filter.allowsTheSame(as: digest)
      let isKept = keepsAllowList && changesList
      if changesList, !isKept, cut?.isEmpty == false { return .close(cutting: cut) }
      if !nodeState.keepsSystemSetup,
        facts.prerequisites.contains(where: { $0.item == "firewalld" && $0.needsFix })
      {
        return .load("stopping firewalld erases its packet filter")
      }
      return digest == filter.digest || isKept ? nil : .update
    }
  }

  /// Returns why `repair` must load the filter of a node that has responded.
  func problem(of nodeState: NodeState) -> String? {
    switch nodeState.facts?.filter?.isInUse == true ? needs[nodeState.node.name] : nil {
    case .load(let reason)?: reason
    case .update?: "its packet filter differs from the cluster file"
    case .close?, nil: nil
    }
  }

  /// Returns the steps for VMs that a command boots, which may have missed a change.
  func steps(booting nodeStates: [NodeState]) -> [PlannedStep] {
    nodeStates.map { step(.filter($0.node.name, closes: false), reason: "it may be out of date") }
  }

  /// Returns the steps that precede any installation.
  var steps: [PlannedStep] {
    guard let filter else { return [] }
    var steps: [PlannedStep] = []
    var outdated: [NodeName] = []
    var clientLosses = clientLosses
    for node in nodeStates.map(\.node) {
      switch needs[node.name] {
      case .load(let reason)?: steps.append(step(.filter(node.name, closes: false), reason: reason))
      case .update?: outdated.append(node.name)
      case .close(let cut)? where inventory.request.command == .up:
        var closing = step(.filter(node.name, closes: true), reason: "accepts other machines")
        let detail =
          "access from machines that are neither nodes nor in network.allow"
          + (cut == nil ? "; those that are connected now could not be listed" : "")
        closing.losses = [Loss(.interrupt, .access(nil), of: node.name, detail)] + clientLosses
        clientLosses = []
        steps.append(closing)
      case .close?, nil: break
      }
    }
    // The masters and the bootstrap node are inspected by every run, and stand for the others.
    let isChanged = nodeStates.contains {
      !$0.node.role.isAgent && $0.facts != nil && needs[$0.node.name] != nil
    }
    let update = FilterUpdate(
      filter: filter, unselected: isChanged ? runningUninspected : [],
      selected: outdated)
    guard !(update.unselected + outdated).isEmpty else { return steps }
    let nodes = (update.unselected + outdated).nodeSet
    var updating = step(.updateFilters(update), reason: "\(Self.outdated): \(nodes)")
    if isAllowListNew, !keepsAllowList {
      updating.losses = update.unselected.map {
        Loss(.interrupt, .access(nil), of: $0, "any connections that network.allow no longer lists")
      }
    }
    return [updating] + steps
  }

  private var runningUninspected: [NodeName] {
    spec.nodes.filter {
      uninspected.contains($0.name)
        && ($0.existing != nil || inventory.vm(of: $0.name)?.record.state == .running)
    }.map(\.name)
  }

  /// One loss for each machine whose connections are cut, with the entry that would keep them.
  private var clientLosses: [Loss] {
    var clients: [IPRange: (roles: Set<NodeRole>, ports: Set<Int>)] = [:]
    for node in nodeStates.map(\.node) {
      guard case .close(let cut)? = needs[node.name] else { continue }
      for (source, port) in cut ?? [] {
        clients[source, default: ([], [])].roles.insert(node.role)
        clients[source]?.ports.insert(port)
      }
    }
    let losses = clients.sorted { $0.key.description < $1.key.description }.map { source, used in
      let roles = NodeRole.allCases.filter(used.roles.contains).map(\.rawValue)
      let ports = used.ports.sorted().map(String.init)
      let entry =
        "{from: \(source.isV6 ? "\"\(source)\"" : "\(source)"), "
        + "roles: [\(roles.joined(separator: ", "))], ports: [\(ports.joined(separator: ", "))]}"
      return Loss(
        .interrupt, .access(source), of: nil,
        "the connections of \(source); to keep them, add to network.allow: \(entry)")
    }
    let rest = losses.count - Self.shownClients
    guard rest > 0 else { return losses }
    return losses.prefix(Self.shownClients) + [
      Loss(.interrupt, .access(nil), of: nil, "the connections of \(rest.of("more machine"))")
    ]
  }

  /// Returns the step that shuts out the VMs which `others` remove, unless a node has their address.
  func pruningSteps(after others: [PlannedStep]) -> [PlannedStep] {
    let removed = Set(
      others.filter { [.retire, .remove, .machine].contains($0.id.kind) }.map(\.id.node))
    let staying = inventory.owned.map(\.metadata).filter { !removed.contains($0.node) }
    let last = PacketFilter(spec, leaving: Set(staying.map(\.address)))
    guard let filter, last != filter else { return [] }
    let gone = filter.nodes.subtracting(last.nodes).sorted().map(\.description)
    let update = FilterUpdate(
      filter: last, unselected: runningUninspected,
      selected: nodeStates.map(\.node.name).filter { !isLeftOpen($0) })
    return [
      step(.pruneFilters(update), reason: "refuse \(gone.brief)", requires: others.map(\.id))
    ]
  }

  private func isLeftOpen(_ node: NodeName) -> Bool {
    if case .close? = needs[node] { inventory.request.command != .up } else { false }
  }

  /// Makes the steps in which a node needs the masters or the bootstrap node wait for the filters of
  /// those that have old disks. A new disk's filter accepts every node from the start.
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
    guard filter != nil else {
      let filtered = nodeStates.filter { ($0.facts?.filter?.state ?? .absent) != .absent }
        .map(\.node.name)
      return filtered.isEmpty
        ? [] : ["\(filtered.nodeSet): packet filters are not updated unless network.allow is set"]
    }
    if keepsAllowList, isAllowListNew {
      return ["network.allow has changed; only \(dcosforge: "up") applies that"]
    }
    let open = nodeStates.map(\.node.name).filter(isLeftOpen)
    return open.isEmpty
      ? [] : ["\(open.nodeSet): open to other machines until \(dcosforge: "up") closes them"]
  }
}
