import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// An agent gets a new system disk, and keeps its data disks and its generation.
extension Planner {
  private func isSelected(_ node: NodeSpec) -> Bool {
    blueprint.wanted.reimaging.contains(node.name)
  }

  /// Whether this plan decides on a reimage.
  ///
  /// One that broke begins again, because a replacement would mark the agent gone.
  func beginsReimage(_ situation: Situation) -> Bool {
    if case .replace = situation.transition { return false }
    return isSelected(situation.node)
      || situation.vm?.mark.isReimaging == true && brokenRefusal(situation) != nil
  }

  /// Whether a reimage of the node is planned or unfinished.
  func keepsDataDisks(_ situation: Situation) -> Bool {
    let node = situation.node
    guard node.role.isAgent else { return false }
    if case .replace = situation.transition { return false }
    if let mark = situation.vm?.mark { return mark.isReimaging || isSelected(node) }
    return volumes[placement[node.name]]?.contains(blueprint.volumes(node).checkpoint) == true
  }

  /// The VM whose system disk the plan replaces.
  private func reimagedVM(_ situation: Situation) -> VM? {
    if case .remake = situation.transition, keepsDataDisks(situation) { situation.vm } else { nil }
  }

  func reimageChanges(_ situation: Situation) -> [MachineChange] {
    reimagedVM(situation).map {
      MachineChange.changes(from: $0.mark, to: blueprint.mark(situation.node))
    } ?? []
  }

  func reimageSteps(_ situation: Situation) -> [PlannedStep] {
    guard keepsDataDisks(situation) else { return [] }
    let name = situation.node.name
    let recovery = step(.recoverAgent, name, reason: "must return with its persistent volumes")
      .with(.recoverAgent(volumes: Set(observed.agents[name]?.volumes.map(\.id) ?? [])))
    guard let vm = reimagedVM(situation) else { return [recovery] }
    let isForced = isSelected(situation.node) && blueprint.wanted.forcesReimage
    let listed = try? observed.systemVolumes[name]?.get()
    let hasCopy = vm.mark.pending.contains(.recovery)
    let saves = !isCheckpointFinal(vm.mark) && (listed != nil || !hasCopy && !isForced)
    let mounts = vm.mark.dataDisks.map(\.mount).joined(separator: ", ")
    var reimage = step(
      .reimage, name,
      reason: "erase the system disk" + (mounts.isEmpty ? "" : "; keep \(mounts)"))
    reimage.losses = losses(reimaging: vm, volumes: listed?.ids ?? [])
    if !saves, !hasCopy {
      let detail = "any reservations and persistent volumes on its system disk, which is unreadable"
      reimage.losses.append(Loss(.erase, .data, of: name, detail))
    }
    return [reimage.with(.reimage(savesCheckpoint: saves, isForced: isForced)), recovery]
  }

  /// Whether no agent has run since the checkpoint was saved.
  private func isCheckpointFinal(_ mark: OwnershipMark) -> Bool {
    mark.pending.contains(.recovery) && !mark.pending.isDisjoint(with: [.reimage, .disks])
  }

  private func losses(reimaging vm: VM, volumes: [String]) -> [Loss] {
    let (name, system) = (vm.mark.node, blueprint.identity.disks(of: vm)[0])
    let contents = [
      ("/var/lib/mesos/slave/", "task sandboxes"),
      ("/var/lib/docker/", "Docker's images and volumes"), ("/var/log/", "logs"),
    ].filter { path, _ in !vm.mark.dataDisks.contains { path.hasPrefix($0.mount + "/") } }
    let detail = (contents.map(\.1) + ["all files outside the data disks"]).joined(separator: ", ")
    var losses = [Loss(.erase, .disk(system.id), of: name, "\(system.detail): \(detail)")]
    losses += volumes.map {
      Loss(.erase, .volume($0), of: name, "persistent volume \($0), on the system disk")
    }
    losses += snapshots[vm.record.uuid, default: []].map {
      Loss(.erase, .snapshot($0.name), of: name, "its part of snapshot \($0.label)")
    }
    losses += vm.record.extraDevices.map { Loss(.detach, .device($0), of: name, $0) }
    return losses + powerOff(vm) + [Loss(.interrupt, .tasks, of: name, "any tasks that run")]
  }

  // MARK: refusals

  func reimageRefusal(_ situation: Situation) -> ForgeError? {
    let (node, name) = (situation.node, "\(situation.node.name)")
    guard isSelected(node) || reimagedVM(situation) != nil else { return nil }
    func refused(_ observed: String, _ next: [Move]) -> ForgeError {
      ForgeError(
        .refused, "cannot be reimaged with its data disks", on: name, observed: observed, next: next
      )
    }
    if case .replace = situation.transition {
      return refused("an earlier wipe is unfinished", [.run("plan", to: "see what that erases")])
    }
    guard let vm = situation.vm,
      vm.mark.isReimaging || vm.mark.hasAnswered && !vm.mark.pending.contains(.disks)
    else { return refused("its VM or its disks are not set up", [.run("up")]) }
    if let refusal = unrecordedWipeRefusal(situation) { return refusal }
    let changes = vm.mark.changes(preventingReimageTo: blueprint.mark(node))
    if !changes.isEmpty, !transition(node).makes {
      let lacksKeys = changes.contains { $0.need == .keys }
      return refused(
        changes.map(\.description).joined(separator: "\n"),
        [lacksKeys ? .run("adopt --identity FILE") : .revert(), .wipe(name)])
    }
    // The new definition names the volumes themselves.
    if let disk = divergedDisks(of: vm).first {
      return refusal("cannot reimage a disk", disk, of: vm)
    }
    if vm.mark.hasAnswered, let refusal = missingDataRefusal(situation) { return refusal }
    if !isCheckpointFinal(vm.mark), let change = unusableLogin(situation) {
      let user = "give every node that login, with the cluster's key and passwordless sudo"
      return refused(
        "cannot log in to save its checkpoint\n\(change.description)",
        [.revert(), .external(.fixNode, user)])
    }
    guard isSelected(node), !blueprint.wanted.forcesReimage, !vm.mark.pending.contains(.reimage),
      !isCheckpointFinal(vm.mark)
    else { return nil }
    let force = Move.reimageWithoutCheckpoint(node.name)
    return switch observed.systemVolumes[node.name] {
    case .success?: nil
    case .failure(let error)?:
      refused(
        "cannot read its checkpoint: \(error.summary)\n\(error.observed)",
        [vm.mark.isReimaging ? .run("up") : .run("diagnose", to: "find the cause"), force])
    case nil: refused("its VM is not running", [.run("start \(name)"), force])
    }
  }

  /// A new SSH user or port that the old system disk is not known to accept.
  private func unusableLogin(_ situation: Situation) -> MachineChange? {
    guard case .failure? = observed.systemVolumes[situation.node.name] else { return nil }
    return reimageChanges(situation).first { $0.part == .login && $0.need == .reimage }
  }

  // MARK: advice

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
