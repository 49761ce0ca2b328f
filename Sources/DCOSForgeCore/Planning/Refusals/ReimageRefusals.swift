import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// Why an agent cannot be reimaged with its data disks.
struct ReimageRefusals {
  let inventory: ClusterInventory
  private var blueprint: Blueprint { inventory.blueprint }
  private var request: Request { inventory.request }
  private var absence: AbsenceRefusals { AbsenceRefusals(inventory: inventory) }

  func reimageRefusal(_ situation: Situation) -> ForgeError? {
    let (node, name) = (situation.node, "\(situation.node.name)")
    if situation.replacesDisks { return situation.vm.flatMap(divergenceRefusal) }
    guard request.reimaging.contains(node.name) || situation.reimagedVM != nil else { return nil }
    func refused(_ observed: String, _ next: [Move]) -> ForgeError {
      ForgeError(
        .refused, "cannot be reimaged with its data disks", on: name, observed: observed, next: next
      )
    }
    if case .replace = situation.transition {
      return refused(
        "an earlier wipe is unfinished", [.undoWipe(name), .run("up", to: "finish it")])
    }
    guard let vm = situation.vm,
      vm.mark.isReimaging || vm.mark.hasAnswered && !vm.mark.pending.contains(.disks)
    else { return refused("its VM or its disks are not set up", [.run("up")]) }
    if let refusal = absence.unrecordedWipeRefusal(situation) { return refusal }
    let changes = vm.mark.changes(preventingReimageTo: blueprint.mark(node))
    if !changes.isEmpty, !inventory.transition(node).makes {
      let lacksKeys = changes.contains { $0.need == .keys }
      return refused(
        changes.map(\.description).joined(separator: "\n"),
        [lacksKeys ? .run("adopt --identity FILE") : .revert(), .wipe(name)])
    }
    if let refusal = divergenceRefusal(vm) { return refusal }
    if situation.remains.missing.contains(where: { $0.data != nil }) {
      var refusal = MissingDiskReview(situation, inventory).error
      // `repair` would only resume this reimage.
      if vm.mark.pending.contains(.reimage) { refusal?.next = [.restoreVolume, .wipe(name)] }
      return refusal
    }
    if !vm.mark.isCheckpointFinal, let change = unusableLogin(situation) {
      let user = "give every node that login, with the cluster's key and passwordless sudo"
      return refused(
        "cannot log in to save its checkpoint\n\(change.description)",
        [.revert(), .external(.fixNode, user)])
    }
    guard request.reimaging.contains(node.name), !request.force,
      !vm.mark.pending.contains(.reimage),
      !vm.mark.isCheckpointFinal
    else { return nil }
    let force = Move.reimageWithoutCheckpoint(node.name)
    return switch situation.systemVolumes {
    case .success?: nil
    case .failure(let error)?:
      refused(
        "cannot read its checkpoint: \(error.summary)\n\(error.observed)",
        [vm.mark.isReimaging ? .run("up") : .run("diagnose", to: "find the cause"), force])
    case nil: refused("its VM is not running", [.run("start \(name)"), force])
    }
  }

  /// The new definition names the volumes themselves.
  private func divergenceRefusal(_ vm: VM) -> ForgeError? {
    inventory.divergedDisks(of: vm).first.map {
      UsageRefusals(inventory: inventory).refusal("cannot reimage a disk", $0, of: vm)
    }
  }

  /// A new SSH user or port that the old system disk is not known to accept.
  private func unusableLogin(_ situation: Situation) -> MachineChange? {
    guard case .failure? = situation.systemVolumes else { return nil }
    return situation.reimageChanges(to: blueprint).first {
      $0.part == .login && $0.need == .reimage
    }
  }

  /// These moves, with the reimage that keeps the data disks if that applies the changes.
  func offeringReimage(in moves: [Move], _ situation: Situation) -> [Move] {
    let wanted = blueprint.mark(situation.node)
    // Saving the checkpoint takes a login.
    guard let mark = situation.vm?.mark,
      situation.facts != nil || situation.vm?.record.state != .running,
      mark.changes(preventingReimageTo: wanted).isEmpty
    else { return moves }
    return moves.keepingDataDisks(of: situation.node)
  }
}
