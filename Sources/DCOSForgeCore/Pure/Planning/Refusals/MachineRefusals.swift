import ForgeModel
import ForgeNodeProtocol

/// The reasons why a node's VM cannot be created, started or left as it is.
struct MachineRefusals {
  let inventory: ClusterInventory
  private var blueprint: Blueprint { inventory.blueprint }
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }
  private var absence: AbsenceRefusals { AbsenceRefusals(inventory: inventory) }

  func machineRefusals(_ nodeStates: [NodeState]) -> [ForgeError] {
    let own =
      inventory.owned.compactMap { $0.metadata.restoreRefusal }
      + nodeStates.compactMap(machineRefusal)
    return own
      + HostChecks(inventory: inventory).all(for: nodeStates).flatMap(\.refusals)
      + majorityRefusals(nodeStates) + seedRefusals(nodeStates)
  }

  /// Returns a refusal if the workstation cannot build seed images. The run would otherwise fail
  /// only at the first VM, after uploading the base image.
  private func seedRefusals(_ nodeStates: [NodeState]) -> [ForgeError] {
    guard let workstation = blueprint.wanted.workstation,
      nodeStates.contains(where: \.transition.createsVM)
    else { return [] }
    guard workstation.missingPrograms.contains(.xorriso) else {
      return [workstation.temporaryDirectoryFault].compactMap(\.self)
    }
    return [
      ForgeError(
        .hypervisor, "xorriso is not installed (needed to build cloud-init seed images)",
        next: [.install(.xorriso)])
    ]
  }

  /// Returns a refusal for each hypervisor that a new master would leave with most of the masters.
  func majorityRefusals(_ nodeStates: [NodeState]) -> [ForgeError] {
    let masters = spec.nodes(.master).count
    guard spec.hypervisors.count(where: { !$0.isClosed }) > 2, masters > 1 else { return [] }
    let making = nodeStates.filter {
      $0.node.role == .master && $0.transition.createsVM && !$0.reusesSystemDisk
        && !$0.keepsDataDisks
    }
    return Set(making.map { inventory.placement[$0.node.name] }).sorted().compactMap { name in
      let count = inventory.placement.masters(on: name)
      guard count * 2 > masters else { return nil }
      return ForgeError(
        .refused, "would host a majority of the masters", on: "hypervisor \(name)",
        observed: "\(count) of \(masters); losing this host would break the quorum",
        next: [
          .external(.freeMemory, "free up capacity on the other hypervisors"),
          .edit("unpin masters from this one"),
        ])
    }
  }

  func machineRefusal(_ nodeState: NodeState) -> ForgeError? {
    let name = nodeState.node.name.description
    if let fault = blueprint.wanted.keys.faults[nodeState.node.name] {
      return ForgeError(
        .refused, "SSH keys cannot be read", on: name,
        observed: fault.description,
        next: fault.next.isEmpty ? [.external(.provideFile, fault.advice)] : fault.next)
    }
    if let refusal = inventory.networkUsage.duplicateRefusal(nodeState.node.name) { return refusal }
    if nodeState.node.existing != nil {
      return existingRefusal(nodeState, nodeState.vm?.record) ?? addressRefusal(nodeState.node)
    }
    let diskWipes = SystemDiskWipeRefusals(inventory: inventory)
    if let refusal = diskWipes.refusal(nodeState) { return refusal }
    if nodeState.outcome != .intact, let refusal = MissingDiskReview(nodeState, inventory).refusal {
      return absence.runningElsewhereRefusal(nodeState) ?? refusal
    }
    switch nodeState.transition {
    case .foreign(let record):
      return ForgeError(
        .refused, "name is in use by a domain not managed by this cluster", on: name,
        observed:
          "domain \(record.name) (\(record.uuid)) has no ownership metadata for cluster "
          + spec.name,
        next: [
          .external(.moveForeignObject, "rename or remove that domain"),
          .edit("choose another cluster name"),
        ],
        code: .machineForeign)
    case .changed(let changes) where canDefer(changes): return nil
    case .changed(let changes):
      if inventory.ownership.missingKeys == nil,
        let refusal = absence.unrecordedWipeRefusal(nodeState) ?? addressRefusal(nodeState.node)
      {
        return refusal
      }
      // If the VM's SSH keys are not this cluster's, the other differences may mean no more than
      // that the VM belongs to someone else.
      if changes.contains(where: { $0.need == .keys }), let metadata = nodeState.vm?.metadata {
        return inventory.ownership.error(for: metadata).asRefusal
      }
      // A wipe would be refused for the same pool, so it is not advised yet.
      let pools = HostChecks(inventory: inventory)
        .dataPoolRefusals([nodeState.node], on: inventory.placement[nodeState.node.name])
      if let refusal = pools.first { return refusal }
      let need = changes.map(\.need).max() ?? .restart
      return ForgeError(
        .refused, "the VM no longer matches the cluster file", on: name,
        observed: changes.filter { $0.need != .restart }.map {
          "\($0.description) needs \($0.need.text): \($0.reason)"
        }
        .joined(separator: "\n"),
        next: diskWipes.offeringToKeepDataDisks(
          in: Self.remedies(need, nodeState.node.name), nodeState))
    case .remake:
      return MissingDiskReview(nodeState, inventory).interruptedDiskReplacementRefusal
        ?? creationRefusal(nodeState)
    case .create, .replace: return creationRefusal(nodeState)
    case .restart where !inventory.blueprint.appliesResizes: return nil
    case .start, .restart:
      if let refusal = absence.transientDeviceRefusal(nodeState) {
        return refusal
      }
      return nodeState.vm.flatMap {
        UsageRefusals(inventory: inventory).usageRefusal(
          starting: $0, with: nodeState.transition.appliedChanges)
      }
    case .keep: return nil
    }
  }

  private func creationRefusal(_ nodeState: NodeState) -> ForgeError? {
    let node = nodeState.node
    let networkConflict = inventory.networkUsage.refusal(
      running: node.name, at: node.address, mac: "\(node.mac)", isNew: nodeState.vm == nil)
    let refusals = [
      addressRefusal(node), networkConflict, absence.runningElsewhereRefusal(nodeState),
      absence.laterGenerationRefusal(nodeState),
      nodeState.reusesSystemDisk ? nil : diskRefusal(node),
      KeptDiskReview(inventory: inventory).keptDiskRefusal(nodeState),
    ]
    return refusals.compactMap(\.self).first
  }

  private func existingRefusal(_ nodeState: NodeState, _ own: DomainRecord?) -> ForgeError? {
    let name = nodeState.node.name.description
    if let own {
      return ForgeError(
        .refused, "already has a VM created by dcosforge", on: name,
        observed: "domain \(own.name)",
        next: [
          .revert(),
          .edit(
            "remove \(name) from the cluster file, run \(dcosforge: "up"), then add it back as an "
              + "existing machine"),
        ]
      )
    }
    // If no VM of the cluster is left, the ZooKeeper ensemble that this machine's DC/OS belonged to
    // is gone too.
    let isOrphan = inventory.owned.isEmpty && spec.existingNodes.count < spec.nodes.count
    guard isOrphan, let dcos = nodeState.facts?.dcos, dcos != .absent else { return nil }
    return ForgeError(
      .refused, "still has DC/OS from a destroyed cluster", on: name,
      observed: "no VM of \(spec.name) exists",
      next: [.reimageMachine])
  }

  /// Returns a refusal if another VM of the cluster has the node's address, as after a rename.
  private func addressRefusal(_ node: NodeSpec) -> ForgeError? {
    inventory.machines[node.address]?.first { $0.metadata.node != node.name }.map { other in
      let own =
        inventory.vm(of: node.name)?.metadata
        ?? inventory.keptDisksByNode[node.name]?.compactMap(\.metadata).last
      let edit =
        own.map {
          "keep \(node.name) at \($0.address): if its set lost its first nodes, raise `address`"
        }
        ?? "choose a free address; to reuse this one, first let `up` retire \(other.metadata.node)"
      return ForgeError(
        .refused, "address is in use by another VM of the cluster", on: node.name.description,
        observed: "domain \(other.record.name) was created with \(node.address)",
        next: [
          .revert("revert the change" + (own == nil ? ": a node cannot be renamed" : "")),
          .edit(edit),
        ])
    }
  }

  private func diskRefusal(_ node: NodeSpec) -> ForgeError? {
    guard let size = blueprint.wanted.image.virtualSize, size > node.size.disk else { return nil }
    return ForgeError(
      .refused, "the disk is smaller than the base image", on: node.name.description,
      observed: "disk \(node.size.disk.rounded), image \(size.rounded)",
      next: [.edit("give the node a disk at least as large as the image")], code: .diskTooSmall)
  }

  private static let recreate = Remedy.run(
    "destroy", to: "recreate the cluster", erasing: "all its disks")

  private static func remedies(_ need: ChangeRequirement, _ name: NodeName) -> [Remedy] {
    switch need {
    case .live, .restart, .keys, .reimage: [.revert(), .wipe(name.description)]
    case .scratch: [.revert(), recreate]
    }
  }

  /// The refusals to remove masters and bootstrap nodes. The ensemble's members are fixed at
  /// installation, so a majority of the masters left in the cluster file may not be a quorum.
  var removedNodeRefusals: [ForgeError] {
    // Wiping a master is refused while any master has left the cluster file, because the quorum
    // guard counts only the masters in the file, and no node has confirmed that list yet.
    let wipesMaster = inventory.replacement.nodes.contains { spec.node($0)?.role == .master }
    return inventory.departed.filter {
      !$0.metadata.mayRetire || wipesMaster && $0.metadata.role == .master
    }.map {
      (record, metadata) in
      ForgeError(
        .refused, "a \(metadata.role.rawValue) node cannot be removed from a live cluster",
        on: metadata.node.description,
        observed:
          "domain \(record.name) was created as \(metadata.role.rawValue) and is no longer in the "
          + "cluster file",
        next: [
          metadata.mayRetire ? .run("up", to: "retire it first") : .revert("add the node back")
        ])
    } + undefinedMasterRefusals
  }

  /// The refusals for ensemble members that have left the cluster file and have only kept disks.
  private var undefinedMasterRefusals: [ForgeError] {
    let members = inventory.keptDisks.filter {
      $0.metadata?.role == .master && $0.metadata?.awaitsQuorumVerification == false
    }
    return Set(members.map(\.node)).filter { spec.node($0) == nil && inventory.vm(of: $0) == nil }
      .sorted()
      .map {
        ForgeError(
          .refused, "a master node cannot be removed from a live cluster", on: $0.description,
          observed: "its disks belong to a master that is no longer in the cluster file",
          next: [
            .revert("add the node back"),
            .run(
              ["disks", "delete", $0], to: "if they are of an earlier cluster", erasing: "its disks"
            ),
          ])
      }
  }

  private func canDefer(_ changes: [MachineChange]) -> Bool {
    !(inventory.replacement.nodes.isEmpty && request.keepingDataDisks.isEmpty)
      && changes.allSatisfy { $0.need == .restart || $0.need == .reimage }
  }
}

extension ChangeRequirement {
  /// A noun phrase that completes the message "the change needs …".
  fileprivate var text: String {
    switch self {
    case .live: "no restart"
    case .restart: "a restart"
    case .keys: "the original keys"
    case .reimage: "a reimage"
    case .scratch: "a new cluster"
    }
  }
}

extension VMMetadata {
  var restoreRefusal: ForgeError? {
    pendingSnapshotRestore.map { snapshot in
      ForgeError(
        .refused, "a snapshot restore was interrupted before it reached this node",
        on: "\(node)",
        observed: "restore of snapshot \(snapshot) is pending",
        next: [.resumeRestore(of: snapshot), .abandonRestore(of: snapshot)])
    }
  }
}
