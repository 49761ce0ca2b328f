package import ForgeModel
import ForgeNodeProtocol

/// The planner for the first half of `wipe --undo`, which removes the VMs that the wipe created.
/// The second half is an ordinary `up`, which returns these nodes to their old disks.
struct UndoPlanner {
  let review: UndoReview
  let step: StepFactory

  private var inventory: ClusterInventory { review.inventory }
  private var request: Request { inventory.request }
  private var spec: ClusterSpec { inventory.spec }

  func plan() -> Plan {
    if let obstacle = inventory.ownership.obstacle { return Plan(refusing: obstacle.asRefusal) }
    let nodes = request.undoing.filter { review.targets[$0] != nil }
    guard !nodes.isEmpty else {
      return Plan(steps: [], refusals: request.undoing.map(nothingToUndo))
    }
    var steps: [PlannedStep] = []
    var generations: [NodeName: Int] = [:]
    var gone: [NodeName] = []
    var warnings = request.undoing.filter { review.targets[$0] == nil }.map {
      "\($0) stays as it is: it has no disk to return to"
    }
    for node in nodes {
      switch review.targets[node] {
      case .oldVM(let vm): generations[node] = vm.metadata.generation
      case .vmLosingSystemDisk:
        steps.append(step(.resumeAgent, node, reason: "keeps its system disk"))
      case .disk(let disk):
        generations[node] = disk.generation
        steps += inventory.vm(of: node).map { removalSteps(of: $0, returningTo: disk) } ?? []
      case nil: break
      }
      if review.targets[node]?.metadata?.has(.gone) == true {
        gone.append(node)
        warnings.append(Plan.warning(ofGoneAgent: node))
      }
    }
    var refusals = nodes.compactMap { review.refusal(of: $0, force: request.force) }
    refusals += [separationRefusal].compactMap(\.self)
    refusals += UsageRefusals(inventory: inventory).erasureRefusals(steps)
    var plan = Plan(ordering: steps, refusals: refusals, warnings: warnings)
    plan.placement = inventory.placement
    plan.restoredGenerations = generations
    plan.goneAgents = gone
    return plan
  }

  private func removalSteps(of vm: VM, returningTo disk: KeptDisk) -> [PlannedStep] {
    let name = vm.metadata.node
    var remove = step(.remove(name), reason: "erases the new VM, to return to \(disk.id.name)")
    // Where only the system disk was replaced, the data disks and the agent ID stay.
    let keepsData = disk.generation == vm.metadata.generation
    let system = inventory.blueprint.identity.disks(of: vm)[0].id
    remove.losses = step.assessor.removal(of: vm, erases: true).filter { loss in
      loss.erasedDisk.map { $0 == system || !keepsData } ?? !loss.erasesDiskData
    }
    remove.losses += review.erasedVolumes(of: vm, returningTo: disk)
    if vm.metadata.role == .master, review.joinedVM(of: name) != nil {
      remove.losses.append(
        Loss(.erase, .data, of: nil, "apps and persistent volumes that only the new masters know"))
    }
    // Until the new agent has registered, Mesos may list the old one at the same address.
    guard !keepsData, let id = review.observed.agents[name]?.id, !id.isEmpty,
      id != disk.metadata?.agentID, inventory.hasRunningQuorum(),
      !request.undoing.contains(where: { spec.node($0)?.role == .master })
    else { return [labelingLossesAsNewVM(remove)] }
    let drains = request.force ? [] : [step(.drain, name, reason: "the new agent leaves Mesos")]
    remove.action = .remove(name, markingGone: [FormerAgent(vm, id: id)])
    remove.losses.append(.markGone(name))
    remove.requires += drains.map(\.id)
    remove.limit += spec.limits.join
    return drains + [labelingLossesAsNewVM(remove)]
  }

  /// Rewords the step's losses, which would otherwise read like those of the wipe itself.
  private func labelingLossesAsNewVM(_ step: PlannedStep) -> PlannedStep {
    var step = step
    for (index, loss) in step.losses.enumerated() {
      step.losses[index].detail =
        switch loss.key.object {
        case .vm, .agent: loss.detail.replacing("the ", with: "the new ", maxReplacements: 1)
        case .disk: loss.detail + " of the new VM"
        default: loss.detail
        }
    }
    return step
  }

  private var separationRefusal: ForgeError? {
    let others = review.inseparable.filter { !request.undoing.contains($0) }
    guard !others.isEmpty, others.count < review.inseparable.count else { return nil }
    let names = request.undoing + others
    let obstacle = others.lazy.compactMap { review.refusal(of: $0, force: false) }.first
    return ForgeError(
      .refused, "a wipe that took most masters can be undone only as a whole", on: spec.name,
      observed: "it also took \(others.nodeSet)"
        + (obstacle.map { "\n\($0.subject): \($0.summary)" } ?? ""),
      next: obstacle?.next ?? [.undoWipe(names, to: "undo their wipes together")],
      disposition: .final)
  }

  private func nothingToUndo(_ node: NodeName) -> ForgeError {
    guard let kept = inventory.keptDisksByNode[node] else {
      return ForgeError(
        .refused, "has no earlier system disk to return to", on: "\(node)",
        observed: "no wipe has taken its VM, or the wipe has erased that disk; "
          + "\(dcosforge: "history") shows which",
        next: [.run("status", to: "see how the node is")], disposition: .final)
    }
    return ForgeError(
      .refused, "the disk that its VM replaced is not kept", on: "\(node)",
      observed: "an undo returns to none of these: " + kept.map(\.id.name).joined(separator: ", "),
      next: [.run("disks", to: "list the kept disks")], disposition: .final)
  }
}

extension Plan {
  package static func warning(ofGoneAgent node: NodeName) -> String {
    "\(node) was marked gone, so Mesos will refuse it; save the files of its volumes with "
      + "\(dcosforge: ["cp", "-r", "\(node):/var/lib/mesos/slave/volumes", "DIRECTORY"]), "
      + "and those of any "
      + "/dcos/volumeN, before you wipe it again"
  }
}
