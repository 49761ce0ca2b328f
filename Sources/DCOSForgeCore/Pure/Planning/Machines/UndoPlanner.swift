import ForgeModel
import ForgeNodeProtocol

/// Plans the first half of `wipe --undo`, which removes the VMs that the wipe created.
///
/// The second half is an ordinary `up`, which returns these nodes to their old disks.
struct UndoPlanner {
  let inventory: ClusterInventory
  let observed: ObservedCluster
  let step: StepFactory
  private var request: Request { inventory.request }
  private var spec: ClusterSpec { inventory.spec }

  func plan() -> Plan {
    var steps: [PlannedStep] = []
    var generations: [NodeName: Int] = [:]
    var refusals = [inventory.ownership.obstacle?.asRefusal, mastersRefusal].compactMap(\.self)
    var warnings: [String] = []
    for node in request.undoing.compactMap(spec.node) {
      let vm = inventory.vm(of: node.name)
      let former: VMMetadata?
      if let vm, vm.metadata.isPendingReplacement, hasSystemDisk(vm) || vm.record.state.isOn {
        former = vm.metadata
        generations[node.name] = vm.metadata.generation
      } else if let vm, vm.metadata.isReimageUndoable, hasSystemDisk(vm) {
        steps.append(step(.resumeAgent, node.name, reason: "keeps its system disk"))
        continue
      } else if let disk = formerSystemDisk(of: node.name) {
        former = disk.metadata
        generations[node.name] = disk.generation
        steps += vm.map { removalSteps(of: $0, returningTo: disk).map(labelingLossesAsNewVM) } ?? []
      } else {
        refusals.append(nothingToUndo(node.name))
        continue
      }
      if former?.pending.contains(.gone) == true { warnings.append(goneWarning(node.name)) }
    }
    refusals += request.force ? [] : steps.compactMap(volumeRefusal)
    refusals += UsageRefusals(inventory: inventory).erasureRefusals(steps)
    var plan = Plan(ordering: steps, refusals: refusals, warnings: warnings)
    plan.placement = inventory.placement
    plan.restoredGenerations = generations
    return plan
  }

  private func hasSystemDisk(_ vm: VM) -> Bool {
    inventory.presence(of: inventory.blueprint.identity.disks(of: vm)[0].id) != .missing
  }

  private func formerSystemDisk(of node: NodeName) -> KeptDisk? {
    inventory.blueprint.identity.formerSystemDisk(
      before: inventory.vm(of: node), among: inventory.keptDisksByNode[node, default: []])
  }

  private func removalSteps(of vm: VM, returningTo disk: KeptDisk) -> [PlannedStep] {
    let name = vm.metadata.node
    var remove = step(.remove, name, reason: "erases the new VM, to return to \(disk.id.name)")
    remove.losses = step.assessor.removal(of: vm, erases: true)
    guard disk.generation < vm.metadata.generation else {
      // Only the system disk was replaced, so the data disks and the agent ID are kept.
      let system = inventory.blueprint.identity.disks(of: vm)[0].id
      let volumes = Set(step.assessor.volumes.losses(on: vm))
      remove.losses.removeAll { loss in
        let erasesOtherDisk = loss.erasedDisk != nil && loss.erasedDisk != system
        return volumes.contains(loss) || erasesOtherDisk
      }
      remove.losses += step.assessor.volumes.losses(on: vm, systemDiskOnly: true)
      return guardSteps(for: vm) + [remove]
    }
    // Drain the new agent only if it reports an ID other than the old agent's. Until it has
    // registered, Mesos may list the old agent at the same address.
    let selectsMaster = request.undoing.contains { spec.node($0)?.role == .master }
    guard let id = observed.agents[name]?.id, !id.isEmpty, id != disk.metadata?.agentID,
      !request.force, !selectsMaster
    else { return guardSteps(for: vm) + [remove] }
    var drain = step(.drain, name, reason: "the new agent leaves Mesos")
    drain.arguments = .drain(thenMarkingGone: [FormerAgent(vm, id: id)])
    drain.losses.append(.markGone(name))
    remove.requires.append(drain.id)
    return [drain, remove]
  }

  /// Rewords the step's losses to say that they concern the new VM.
  ///
  /// Otherwise the confirmation prompt would read like the one for the wipe itself.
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

  private func guardSteps(for vm: VM) -> [PlannedStep] {
    guard vm.metadata.role == .master, vm.record.state == .running,
      !vm.metadata.awaitsQuorumVerification,
      !request.force, !spec.nodes(.master).allSatisfy({ request.undoing.contains($0.name) })
    else { return [] }
    return [step(.quorumGuard, vm.metadata.node, reason: "the other masters must keep the quorum")]
  }

  /// This refuses to undo the wipe of only some of the masters that were wiped together, because
  /// the remaining new masters would overwrite the old data.
  private var mastersRefusal: ForgeError? {
    let masters = spec.nodes(.master).map(\.name)
    let replaced = masters.filter { master in
      inventory.vm(of: master)?.metadata.isPendingReplacement == false
        && formerSystemDisk(of: master)?.isLeftByWipe == true
    }
    let others = replaced.filter { !request.undoing.contains($0) }
    guard !others.isEmpty, masters.contains(where: request.undoing.contains) else { return nil }
    let names = (request.undoing + others).map(\.description).joined(separator: " ")
    return ForgeError(
      .refused, "the new VMs of other wiped masters would overwrite the old data", on: spec.name,
      observed: "\(others.nodeSet) also had an unfinished wipe",
      next: [.undoWipe(names, to: "undo their wipes together")])
  }

  /// Returns an error that refuses to undo a wipe if the step would erase Mesos persistent volumes,
  /// which apps may have created on the new VM since the wipe.
  private func volumeRefusal(_ step: PlannedStep) -> ForgeError? {
    let volumes = step.losses.filter { if case .volume = $0.key.object { true } else { false } }
    guard let node = step.id.node, !volumes.isEmpty else { return nil }
    return ForgeError(
      .refused, "undoing its wipe would erase the volumes of its present VM", on: "\(node)",
      observed: volumes.map(\.detail).joined(separator: "\n"),
      next: [.run("disks", to: "list the old disks, which stay until you delete them")],
      advice: "to return to them anyway, save the volumes with `dcosforge cp` and add --force",
      disposition: .final)
  }

  private func nothingToUndo(_ node: NodeName) -> ForgeError {
    ForgeError(
      .refused, "has no earlier system disk to return to", on: "\(node)",
      observed: "a wipe can be undone only until it has erased that disk",
      next: [.run("up", to: "bring the node up as it is"), .run("disks", to: "list kept disks")],
      disposition: .final)
  }

  private func goneWarning(_ node: NodeName) -> String {
    "\(node) was marked gone, so Mesos will refuse it; save the files of its volumes with "
      + "`dcosforge cp -r \(node):/var/lib/mesos/slave/volumes DIRECTORY`, and those of any "
      + "/dcos/volumeN, before you wipe it again"
  }
}
