import ForgeModel
import ForgeNodeProtocol

/// The planner that takes a node from a missing or outdated VM to a reachable one.
struct MachinePlanner {
  let inventory: ClusterInventory
  let masters: [NodeState]
  let unlistedMasters: Set<NodeName>
  let removals: RemovalPlanner
  let starts: StartPlanner
  let step: StepFactory
  private var blueprint: Blueprint { inventory.blueprint }
  private var request: Request { inventory.request }

  func steps(_ nodeState: NodeState) -> [PlannedStep] {
    let node = nodeState.node
    var steps: [PlannedStep] = []
    if request.rebooting.contains(node.name) {
      steps.append(
        step(.stop(node.name, mode: .guarded), reason: "it takes its address when it boots"))
      if node.role == .master { steps[0].limit += inventory.spec.limits.quorum }
    }
    if nodeState.isAssumedInstalled, !nodeState.reusesSystemDisk {
      return nodeState.needsRollingRestart ? [] : steps + starts.steps(nodeState)
    }
    steps += removals.steps(nodeState)
    let build = nodeState.layerBuild
    if let build, build.builder == node.name { steps += layerSteps(build) }
    if let reason = machineReason(nodeState), !nodeState.needsRollingRestart {
      steps.append(
        step(
          machineAction(nodeState), reason: reason,
          // The layer is built even if the DC/OS configuration is rejected, because it makes the
          // next run faster.
          requires: masterListChecks(before: nodeState) + [build?.serve].compactMap(\.self),
          after: build.map { [StepID(.preparedLayer, $0.builder)] } ?? []
        ))
      // A master that starts from a prepared layer may exceed the default `parallel.preparations`,
      // because it only has to boot and the quorum needs every master.
      steps[steps.count - 1].mayExceedPreparationLimit =
        blueprint.spec.parallel.preparations == nil && node.role == .master
        && (build != nil || inventory.hasLayer(for: node))
      if nodeState.replacesDisks {
        steps[steps.count - 1].losses =
          [MissingDiskReview(nodeState, inventory).loss]
          + (nodeState.vm.map { step.assessor.removal(of: $0, erases: false) } ?? []).map { loss in
            loss.key == Loss.Key(.detach, .vm, of: node.name)
              ? Loss(.detach, .vm, of: node.name, "the VM from its old definition") : loss
          }
      } else if inventory.replacement.nodes.contains(node.name), !request.erasesDisks(of: node.name)
      {
        let detail = "the node from its data: it starts empty, and its apps wait for their volumes"
        steps[steps.count - 1].losses = [
          Loss(
            .detach, .data, of: node.name,
            node.role.isAgent ? detail : "the node from its data: it starts empty")
        ]
      }
      steps[steps.count - 1].losses += step.assessor.losses(returning: node)
    }
    let isUnconfirmed =
      nodeState.vm.map {
        !$0.metadata.hasCompletedFirstBoot || $0.metadata.has(.verification)
      }
      ?? false
    if let reason = nodeState.missingFactsReason
      ?? (isUnconfirmed ? "first boot not confirmed" : nil)
    {
      steps.append(
        step(
          .reachable(node.name, isAssumedInstalled: nodeState.isAssumedInstalled), reason: reason))
    }
    return steps + starts.stepsAfterBoot(nodeState)
  }

  private func layerSteps(_ build: LayerBuild) -> [PlannedStep] {
    let layer = step(
      .preparedLayer(build.builder, isStaged: build.isStaged),
      reason: "not built yet; later VMs start from it",
      requires: [build.serve].compactMap(\.self),
      after: build.previous.map { [StepID(.preparedLayer, $0)] } ?? [])
    let builder = step(
      .layerBuilder(build.builder, isStaged: build.isStaged), reason: "while DC/OS is generated")
    return build.serve == nil ? [layer] : [builder, layer]
  }

  /// Returns the `reachable` steps that must succeed before a master without VM or disks is
  /// created. Only the `master_list` of an installed master distinguishes a lost master from a
  /// newly added one, which could never join the ensemble.
  private func masterListChecks(before new: NodeState) -> [StepID] {
    guard new.node.role == .master, new.transition == .create, !new.reusesSystemDisk,
      inventory.replacement.nodes.isEmpty
    else {
      return []
    }
    guard !masters.contains(where: { $0.facts?.dcos.isFinished == true }) else { return [] }
    return masters.filter { $0.isAssumedInstalled && !$0.needsRollingRestart }.map {
      StepID(.reachable, $0.node.name)
    }
  }

  private func machineAction(_ nodeState: NodeState) -> StepAction {
    let name = nodeState.node.name
    if unlistedMasters.contains(name) { return .replan(name) }
    guard nodeState.outcome == .newSystemDisk else {
      return .machine(name, returning: nodeState.restoredMetadata)
    }
    var metadata = blueprint.metadata(nodeState.node)
    metadata.lifecycle = VMLifecycle(
      keeping: nodeState.storage.kept.map(\.serial), replacesLostDisks: nodeState.replacesDisks,
      awaitsQuorum: metadata.awaitsQuorumVerification && !nodeState.keepsMasterData)
    metadata.replacedDisk = nodeState.replacesDisks ? nodeState.storage.system.id.name : nil
    metadata.inherit(from: nodeState.storage.metadata, keeping: .data)
    return .newSystemDisk(name, metadata: metadata)
  }

  private func machineReason(_ nodeState: NodeState) -> String? {
    switch nodeState.transition {
    case .create where nodeState.outcome == .newDataDisks: "blank disks replace the missing ones"
    case .create where nodeState.reusesSystemDisk: "VM does not exist; returns with its kept disks"
    case .create where nodeState.keepsDataDisks:
      "no volume \(nodeState.storage.system.id.name); keeps its data disks"
    case .create, .replace: "VM does not exist" + layerNote(nodeState.node)
    case .remake(_, let why): why + layerNote(nodeState.node)
    case .start: starts.reason(nodeState)
    case .restart(let changes):
      inventory.blueprint.appliesResizes
        ? (["restart"] + changes.map(\.description)).joined(separator: "; ") : nil
    case .keep, .changed, .foreign: nil
    }
  }

  private func layerNote(_ node: NodeSpec) -> String {
    inventory.hasLayer(for: node) ? "; starts from a prepared layer" : ""
  }

  func withLayers(_ nodeStates: [NodeState], _ packages: LayerPlanner.Packages) -> [NodeState] {
    LayerPlanner(inventory: inventory, packages: packages).assigningLayerBuilds(to: nodeStates) {
      $0.transition.createsVM && !$0.reusesSystemDisk && $0.node.canUsePreparedLayer
        && !$0.keepsDataDisks
        && masterListChecks(before: $0).isEmpty
    }
  }

  func sizeWarnings(_ nodeStates: [NodeState]) -> [String] {
    let nodes = nodeStates.filter { nodeState in
      let isNewNode =
        nodeState.transition == .create && !nodeState.reusesSystemDisk && !nodeState.keepsDataDisks
        && !inventory.replacement.nodes.contains(nodeState.node.name)
      if isNewNode { return true }
      guard inventory.blueprint.appliesResizes || nodeState.transition.needsImage,
        let vm = nodeState.vm
      else {
        return false
      }
      return hasOtherSize(nodeState.node, than: vm.metadata)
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

  private func hasOtherSize(_ node: NodeSpec, than metadata: VMMetadata) -> Bool {
    metadata.parts[.memory] != "\(node.size.memory)"
      || metadata.parts[.vcpus] != "\(node.size.vcpus)"
  }
}
