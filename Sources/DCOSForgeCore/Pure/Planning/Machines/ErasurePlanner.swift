import ForgeModel
import ForgeNodeProtocol

/// What `wipe` erases, and when: last, so that it can be undone until then.
struct ErasurePlanner {
  private let inventory: ClusterInventory
  private let step: StepFactory
  /// The hypervisors whose pool has no room for the old disks beside the new ones.
  private let fullHosts: Set<String>

  init(inventory: ClusterInventory, step: StepFactory) {
    self.inventory = inventory
    self.step = step
    let wanted = inventory.blueprint.wanted
    // DC/OS unpacks to about four times its installer, and the prerequisites take under 1 GiB.
    let installer = wanted.missing[.installer] == nil ? wanted.installer.content.count : 1 << 30
    var needed: [String: Int64] = [:]
    for node in inventory.spec.nodes where inventory.request.erasesDisks(of: node.name) {
      let size = min(node.size.disk.bytes, 4 * installer + (1 << 30))
      needed[inventory.placement[node.name], default: 0] += size
    }
    fullHosts = Set(
      needed.filter { host, bytes in
        bytes > inventory.hypervisors[host]?.poolContents?.available.bytes ?? .max
      }.keys)
  }

  /// Whether the node's old disks are erased before its new VM is created.
  func comesFirst(for node: NodeName) -> Bool {
    inventory.request.erasesDisks(of: node) && fullHosts.contains(inventory.placement[node])
  }

  /// The disks that are erased, with the persistent volumes on them.
  func losses(of nodeState: NodeState) -> [Loss] {
    guard inventory.request.erasesDisks(of: nodeState.node.name) else { return [] }
    let own = replacedVM(nodeState).map { step.assessor.removal(of: $0, erases: true) } ?? []
    return own.filter(\.isOfDisks) + step.assessor.erasure(of: keptDisks(of: nodeState))
  }

  /// The agents that can never return once those disks are erased.
  func agents(of nodeState: NodeState) -> [FormerAgent] {
    let node = nodeState.node
    guard inventory.request.erasesDisks(of: node.name) else { return [] }
    var agents = inventory.lastDisksOfAgents(among: keptDisks(of: nodeState)).compactMap { disk in
      disk.metadata.map { metadata in
        FormerAgent(
          metadata: metadata, hypervisor: disk.id.hypervisor,
          ownsAddress: disk.isLeftByWipe && nodeState.vm == nil && metadata.address == node.address)
      }
    }
    if let vm = replacedVM(nodeState), inventory.mayHaveRegistered(node) {
      agents.insert(FormerAgent(vm, id: step.assessor.observed.agents[node.name]?.id), at: 0)
    }
    return agents
  }

  /// The last step of a wipe; the quorum guard runs again for the `masters`.
  func steps(
    _ nodeStates: [NodeState], after others: [PlannedStep], guarding masters: [NodeName] = []
  ) -> [PlannedStep] {
    let losses = nodeStates.filter { !comesFirst(for: $0.node.name) }.flatMap(losses)
    guard !losses.isEmpty else { return [] }
    var erase = step(
      .eraseDisks, reason: "until then, the wipe can be undone", requires: others.map(\.id))
    erase.losses = losses
    return [erase.with(.eraseDisks(guarding: masters.filter { !comesFirst(for: $0) }))]
  }

  func warnings(_ nodeStates: [NodeState]) -> [String] {
    let nodes = nodeStates.filter { comesFirst(for: $0.node.name) && !losses(of: $0).isEmpty }
    guard !nodes.isEmpty else { return [] }
    return [
      "pool \(inventory.blueprint.identity.poolName) has no room for both the old and the new "
        + "disks of \(nodes.map(\.node.name).nodeSet): the old ones are erased first, so the "
        + "wipe cannot be undone"
    ]
  }

  private func replacedVM(_ nodeState: NodeState) -> VM? {
    nodeState.isReplaced ? nodeState.vm : nil
  }

  /// Disks that an earlier replacement has kept stay, because they may hold the only good copy.
  private func keptDisks(of nodeState: NodeState) -> [KeptDisk] {
    let disks = inventory.keptDisksByNode[nodeState.node.name, default: []]
    if nodeState.vm == nil, !disks.contains(where: \.isLeftByWipe) { return disks }
    return disks.filter { $0.isLeftByWipe || $0.generation == nodeState.vm?.metadata.generation }
  }
}

extension Loss {
  /// Whether it erases a disk or what is stored on one.
  package var isOfDisks: Bool {
    switch key.object {
    case .disk, .volume, .data: key.kind == .erase
    default: false
    }
  }
}
