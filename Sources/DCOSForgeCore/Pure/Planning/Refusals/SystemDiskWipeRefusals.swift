import ForgeModel

/// The reasons why an agent cannot get a new system disk while keeping its data disks.
struct SystemDiskWipeRefusals {
  let inventory: ClusterInventory
  private var blueprint: Blueprint { inventory.blueprint }
  private var request: Request { inventory.request }
  private var absence: AbsenceRefusals { AbsenceRefusals(inventory: inventory) }

  func refusal(_ nodeState: NodeState) -> ForgeError? {
    let node = nodeState.node
    let name = "\(nodeState.node.name)"
    if nodeState.replacesDisks { return nodeState.vm.flatMap(divergenceRefusal) }
    guard request.keepingDataDisks.contains(node.name) || nodeState.vmLosingSystemDisk != nil else {
      return nil
    }
    func refused(_ observed: String, _ next: [Remedy]) -> ForgeError {
      ForgeError(
        .refused, "cannot be reimaged with its data disks", on: name, observed: observed, next: next
      )
    }
    if case .replace = nodeState.transition {
      return refused(
        "an earlier wipe is unfinished", [.undoWipe(name), .run("up", to: "finish it")])
    }
    guard let vm = nodeState.vm,
      vm.metadata.isWipingSystemDisk
        || vm.metadata.hasCompletedFirstBoot && !vm.metadata.awaitsDiskSetup
    else { return refused("its VM or its disks are not set up", [.run("up")]) }
    if let refusal = absence.unrecordedWipeRefusal(nodeState) { return refusal }
    let changes = vm.metadata.changes(
      preventingSystemDiskWipeTo: blueprint.metadata(node, comparedTo: vm.metadata))
    if !changes.isEmpty, !inventory.transition(node).createsVM {
      let lacksKeys = changes.contains { $0.need == .keys }
      return refused(
        changes.map(\.description).joined(separator: "\n"),
        [lacksKeys ? .run("adopt --identity FILE") : .revert(), .wipe(name)])
    }
    if let refusal = divergenceRefusal(vm) { return refusal }
    if nodeState.storage.missing.contains(where: { $0.data != nil }) {
      var refusal = MissingDiskReview(nodeState, inventory).error
      // `repair` is not offered as a remedy, because it would only resume the unfinished
      // replacement of the system disk that is being refused here.
      if vm.metadata.awaitsNewSystemDisk { refusal?.next = [.restoreVolume, .wipe(name)] }
      return refusal
    }
    if !vm.metadata.isCheckpointFinal, let change = unusableLogin(nodeState) {
      let user = "give every node that login, with the cluster's key and passwordless sudo"
      return refused(
        "cannot log in to save its checkpoint\n\(change.description)",
        [.revert(), .external(.fixNode, user)])
    }
    guard request.keepingDataDisks.contains(node.name), !request.force,
      !vm.metadata.awaitsNewSystemDisk,
      !vm.metadata.isCheckpointFinal
    else { return nil }
    let force = Remedy.wipeWithoutCheckpoint(node.name)
    return switch nodeState.systemVolumes {
    case .success?: nil
    case .failure(let error)?:
      refused(
        "cannot read its checkpoint: \(error.summary)\n\(error.observed)",
        [
          vm.metadata.isWipingSystemDisk ? .run("up") : .run("diagnose", to: "find the cause"),
          force,
        ])
    case nil: refused("its VM is not running", [.run(["start", name]), force])
    }
  }

  /// Returns a refusal if the VM writes to an external snapshot or a moved disk. The new domain
  /// definition would refer to the original volumes instead.
  private func divergenceRefusal(_ vm: VM) -> ForgeError? {
    inventory.divergedDisks(of: vm).first.map {
      UsageRefusals(inventory: inventory).refusal("cannot reimage a disk", $0, of: vm)
    }
  }

  /// Returns the change of SSH user or port that may explain why the persistent volumes on the old
  /// system disk could not be listed. The old system may not accept the new login.
  private func unusableLogin(_ nodeState: NodeState) -> MachineChange? {
    guard case .failure? = nodeState.systemVolumes else { return nil }
    return nodeState.reimageChanges(to: blueprint).first {
      $0.part == .login && $0.need == .reimage
    }
  }

  func offeringToKeepDataDisks(in remedies: [Remedy], _ nodeState: NodeState) -> [Remedy] {
    // Saving the agent's checkpoint needs an SSH login.
    guard let metadata = nodeState.vm?.metadata,
      nodeState.facts != nil || nodeState.vm?.record.state != .running,
      metadata.changes(
        preventingSystemDiskWipeTo: blueprint.metadata(nodeState.node, comparedTo: metadata)
      ).isEmpty
    else { return remedies }
    return remedies.keepingDataDisks(of: nodeState.node)
  }
}
