import ForgeModel
import ForgeNodeProtocol

/// The planner that decides which disks `wipe` erases, and when. They normally go in the last step,
/// so that the wipe can be undone until then.
struct ErasurePlanner {
  private let inventory: ClusterInventory
  private let step: StepFactory
  /// The hypervisors whose pool cannot hold the wiped nodes' old and new disks at once.
  private let hostsWithoutSpace: Set<String>

  init(inventory: ClusterInventory, step: StepFactory) {
    self.inventory = inventory
    self.step = step
    let wanted = inventory.blueprint.wanted
    // DC/OS unpacks to about four times the size of its installer, and the prerequisites take less
    // than 1 GiB.
    let installer = wanted.missing[.installer] == nil ? wanted.installer.content.count : 1 << 30
    var needed: [String: Int64] = [:]
    for node in inventory.spec.nodes where inventory.request.erasesDisks(of: node.name) {
      let size = min(node.size.disk.bytes, 4 * installer + (1 << 30))
      needed[inventory.placement[node.name], default: 0] += size
    }
    hostsWithoutSpace = Set(
      needed.filter { host, bytes in
        bytes > inventory.hypervisors[host]?.poolContents?.available.bytes ?? .max
      }.keys)
  }

  func erasesDisksFirst(for node: NodeName) -> Bool {
    inventory.request.erasesDisks(of: node) && hostsWithoutSpace.contains(inventory.placement[node])
  }

  /// Returns the disks and persistent volumes that a wipe erases on the node, either before or
  /// after it creates the new VM. They go before if the pool is full, or if their VM is itself a
  /// replacement that never joined the cluster, because `wipe --undo` skips such a VM.
  func losses(of nodeState: NodeState, beforeNewVM: Bool) -> [Loss] {
    let node = nodeState.node.name
    guard inventory.request.erasesDisks(of: node) else { return [] }
    let isFull = erasesDisksFirst(for: node)
    var losses: [Loss] = []
    if let vm = replacedVM(nodeState),
      beforeNewVM
        == (isFull || vm.metadata.hasNeverJoined && inventory.formerSystemDisk(of: node) != nil)
    {
      losses = step.assessor.removal(of: vm, erases: true).filter(\.erasesDiskData)
    }
    return losses
      + (beforeNewVM == isFull ? step.assessor.erasure(of: keptDisks(of: nodeState)) : [])
  }

  /// Returns the Mesos agents that can never register again once the node's disks are erased.
  func agents(of nodeState: NodeState) -> [FormerAgent] {
    let node = nodeState.node
    guard inventory.request.erasesDisks(of: node.name) else { return [] }
    var agents = inventory.lastDisksOfAgents(among: keptDisks(of: nodeState)).compactMap { disk in
      disk.metadata.map { metadata in
        FormerAgent(
          metadata: metadata, hypervisor: disk.id.hypervisor,
          ownsAddress: disk.isLeftByWipe && nodeState.vm?.metadata.hasNeverJoined != false
            && metadata.address == node.address)
      }
    }
    if let vm = replacedVM(nodeState), inventory.mayHaveRegistered(node) {
      agents.insert(FormerAgent(vm, id: step.assessor.observed.agents[node.name]?.id), at: 0)
    }
    return agents
  }

  /// Returns the wipe's final `erase-disks` step, if any. It checks the quorum again for `masters`.
  func steps(
    _ nodeStates: [NodeState], requiring others: [PlannedStep], guarding masters: [NodeName] = []
  ) -> [PlannedStep] {
    let losses = nodeStates.flatMap { self.losses(of: $0, beforeNewVM: false) }
    guard !losses.isEmpty else { return [] }
    var erase = step(
      .eraseDisks(guarding: masters.filter { !erasesDisksFirst(for: $0) }),
      reason: "until then, the wipe can be undone", requires: others.map(\.id))
    erase.losses = losses
    return [erase]
  }

  func warnings(_ nodeStates: [NodeState]) -> [String] {
    let nodes = nodeStates.filter {
      erasesDisksFirst(for: $0.node.name) && !losses(of: $0, beforeNewVM: true).isEmpty
    }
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

  /// Returns the kept disks that the wipe erases. Those from an earlier replacement of the VM are
  /// spared, because they may contain the only good copy of the data.
  private func keptDisks(of nodeState: NodeState) -> [KeptDisk] {
    let disks = inventory.keptDisksByNode[nodeState.node.name, default: []]
    // Without a VM, the newest disks are the node's own, unless a wipe has begun to replace them.
    let newest = disks.contains(where: \.isLeftByWipe) ? nil : disks.map(\.generation).max()
    let present = nodeState.vm?.metadata.generation ?? newest
    return disks.filter { $0.isLeftByWipe || $0.generation == present }
  }
}

extension Loss {
  package var erasesDiskData: Bool {
    switch key.object {
    case .disk, .volume, .data: key.kind == .erase
    default: false
    }
  }
}
