import ForgeModel
import ForgeNodeProtocol

/// From no VM, or an outdated one, to a node that answers.
struct MachinePlanner {
  let inventory: ClusterInventory
  let masters: [Situation]
  let unlistedMasters: Set<NodeName>
  let removals: RemovalPlanner
  let starts: StartPlanner
  let step: StepFactory
  private var blueprint: Blueprint { inventory.blueprint }
  private var request: Request { inventory.request }

  func steps(_ situation: Situation) -> [PlannedStep] {
    let node = situation.node
    var steps: [PlannedStep] = []
    if request.rebooting.contains(node.name) {
      steps.append(step(.stop, node.name, reason: "it takes its address when it boots"))
      if node.role == .master { steps[0].limit += inventory.spec.limits.quorum }
    }
    if situation.isAssumedInstalled, !situation.returns {
      return situation.rolls ? [] : steps + starts.steps(situation)
    }
    steps += removals.steps(situation)
    let build = situation.layerBuild
    if let build, build.builder == node.name { steps += layerSteps(build) }
    if let reason = machineReason(situation), !situation.rolls {
      steps.append(
        step(
          .machine, node.name, reason: reason,
          // After a rejected configuration, the next run is sooner done with a layer than without.
          requires: masterListChecks(before: situation) + [build?.serve].compactMap(\.self),
          after: build.map { [StepID(.preparedLayer, $0.builder)] } ?? []
        ).with(machineArguments(situation)))
      // The quorum needs all masters, and one that starts from a layer only has to boot.
      steps[steps.count - 1].mayExceedPreparations =
        blueprint.spec.parallel.preparations == nil && node.role == .master
        && (build != nil || !layerNote(node).isEmpty)
      if situation.replacesDisks {
        steps[steps.count - 1].losses =
          [MissingDiskReview(situation, inventory).loss]
          + (situation.vm.map { step.assessor.removal(of: $0, erases: false) } ?? []).map { loss in
            loss.key == Loss.Key(.detach, .vm, of: node.name)
              ? Loss(.detach, .vm, of: node.name, "the VM from its old definition") : loss
          }
      } else if request.wiping.contains(node.name), !request.erasesDisks(of: node.name) {
        let detail = "the node from its data: it starts empty, and its apps wait for their volumes"
        steps[steps.count - 1].losses = [
          Loss(
            .detach, .data, of: node.name,
            node.role.isAgent ? detail : "the node from its data: it starts empty")
        ]
      }
    }
    let isUnconfirmed =
      situation.vm.map { !$0.mark.hasAnswered || $0.mark.pending.contains(.verification) } ?? false
    if let reason = situation.unknown ?? (isUnconfirmed ? "first boot not confirmed" : nil) {
      steps.append(
        step(.reachable, node.name, reason: reason).with(
          .reachable(isAssumedInstalled: situation.isAssumedInstalled)))
    }
    return steps + starts.stepsAfterBoot(situation)
  }

  private func layerSteps(_ build: LayerBuild) -> [PlannedStep] {
    let layer = step(
      .preparedLayer, build.builder, reason: "not built yet; later VMs start from it",
      requires: [build.serve].compactMap(\.self),
      after: build.previous.map { [StepID(.preparedLayer, $0)] } ?? [])
    let builder = step(.layerBuilder, build.builder, reason: "while DC/OS is generated")
    return (build.serve == nil ? [layer] : [builder, layer]).map {
      $0.with(.layer(isStaged: build.isStaged))
    }
  }

  /// What a master without VM and disks waits for while no installed master has answered.
  ///
  /// Only their `master_list` tells a lost master from an added one, which can never join.
  private func masterListChecks(before new: Situation) -> [StepID] {
    guard new.node.role == .master, new.transition == .create, !new.returns, request.wiping.isEmpty
    else {
      return []
    }
    guard !masters.contains(where: { $0.facts?.dcos.isFinished == true }) else { return [] }
    return masters.filter { $0.isAssumedInstalled && !$0.rolls }.map {
      StepID(.reachable, $0.node.name)
    }
  }

  private func machineArguments(_ situation: Situation) -> StepArguments {
    if unlistedMasters.contains(situation.node.name) { return .replan }
    guard situation.outcome == .newSystemDisk else {
      return .machine(returning: situation.returningMark)
    }
    var mark = blueprint.mark(situation.node)
    mark.pending.formUnion([.recovery, .disks])
    if situation.replacesDisks { mark.pending.insert(.newDisks) }
    mark.keptSerials = situation.remains.kept.map(\.serial)
    mark.agentID = situation.remains.mark?.agentID
    if situation.keepsStores { mark.awaitsProof = false }
    return .newSystemDisk(mark)
  }

  /// Why a machine has to be made or started; nil where none has to be.
  private func machineReason(_ situation: Situation) -> String? {
    switch situation.transition {
    case .create where situation.outcome == .newDataDisks: "blank disks replace the missing ones"
    case .create where situation.returns: "VM does not exist; returns with its kept disks"
    case .create where situation.keepsDataDisks:
      "no volume \(situation.remains.system.id.name); keeps its data disks"
    case .create, .replace: "VM does not exist" + layerNote(situation.node)
    case .remake(_, let why): why + layerNote(situation.node)
    case .start: starts.reason(situation)
    case .restart(let changes):
      request.resizes ? (["restart"] + changes.map(\.description)).joined(separator: "; ") : nil
    case .keep, .changed, .foreign: nil
    }
  }

  /// What a machine will start from, unless that is the base image.
  private func layerNote(_ node: NodeSpec) -> String {
    let disk = blueprint.diskVolume(
      node, among: inventory.layers[inventory.placement[node.name], default: []])
    return disk.backing == blueprint.baseVolume.name ? "" : "; starts from a prepared layer"
  }

  /// With the prepared layers that these nodes build, and wait for.
  func withLayers(_ situations: [Situation], _ packages: LayerPlanner.Packages) -> [Situation] {
    LayerPlanner(inventory: inventory, packages: packages).assigning(to: situations) {
      $0.transition.makes && !$0.returns && $0.node.fitsLayer && !$0.keepsDataDisks
        && masterListChecks(before: $0).isEmpty
    }
  }

  /// About VMs that get a size at which DC/OS is known to fail.
  func sizeWarnings(_ situations: [Situation]) -> [String] {
    let nodes = situations.filter { situation in
      situation.transition == .create && !situation.returns && !situation.keepsDataDisks
        && !request.wiping.contains(situation.node.name)
        || (request.resizes || situation.transition.needsImage)
          && situation.vm.map { hasOtherSize(situation.node, than: $0.mark) } == true
    }.map(\.node)
    let findings = [
      (
        nodes.filter(\.hasLittleMemory),
        "less than 8GiB of memory is too little for ZooKeeper and Marathon"
      ),
      (nodes.filter(\.hasSingleVCPU), "dcos-net is known to fail with only one vCPU"),
    ]
    return findings.filter { !$0.0.isEmpty }.map { "\($0.map(\.name.description).brief): \($1)" }
  }

  private func hasOtherSize(_ node: NodeSpec, than mark: OwnershipMark) -> Bool {
    mark.parts[.memory] != "\(node.size.memory)" || mark.parts[.vcpus] != "\(node.size.vcpus)"
  }
}
