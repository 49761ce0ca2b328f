import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// The planner that starts the VMs of nodes that are already installed.
struct StartPlanner {
  let blueprint: Blueprint
  let step: StepFactory

  func steps(_ nodeState: NodeState) -> [PlannedStep] {
    let name = nodeState.node.name
    let isUnreachable = nodeState.observation != .notRunning
    var reachable = step(
      .reachable(name, isAssumedInstalled: nodeState.isAssumedInstalled),
      reason: isUnreachable ? nodeState.missingFactsReason ?? "" : "already installed")
    // This step does not count against `parallel.preparations`, the limit on nodes that are being
    // set up at once. Otherwise, the first master could use up the limit while it waits for a
    // quorum with masters that cannot boot.
    reachable.usesPreparationSlot = false
    guard case .start = nodeState.transition else { return [reachable] + stepsAfterBoot(nodeState) }
    return [
      step(.start(name, appliesChanges: step.appliesChanges), reason: reason(nodeState)), reachable,
    ]
      + stepsAfterBoot(nodeState)
  }

  func reason(_ nodeState: NodeState) -> String {
    guard !blueprint.request.rebooting.contains(nodeState.node.name) else {
      return "VM has another address"
    }
    let record = nodeState.vm?.record
    let state = record.flatMap {
      $0.state == .running ? nil : "VM is \($0.state == .shutoff ? "shut off" : $0.state.rawValue)"
    }
    let link = record?.isLinkDown == true ? "network link is down" : nil
    let bridge = record?.isDetached == true ? "VM is detached from its bridge" : nil
    var restart: String?
    if blueprint.appliesResizes, let vm = nodeState.vm, vm.record.state.hasLiveMemoryState {
      let changes = MachineChange.changes(from: vm.metadata, to: blueprint.metadata(nodeState.node))
        .filter { $0.need == .restart }
      if !changes.isEmpty {
        restart = "a restart then applies " + changes.map(\.description).joined(separator: ", ")
      }
    }
    return
      ([state, link, bridge, restart].compactMap(\.self)
      + nodeState.transition.appliedChanges.map(\.description))
      .joined(separator: "; ")
  }

  /// Returns the steps that set up disks, correct the clock after a pause, and reactivate an agent.
  func stepsAfterBoot(_ nodeState: NodeState) -> [PlannedStep] {
    let node = nodeState.node
    let transition = nodeState.transition
    guard node.existing == nil else { return [] }
    if nodeState.reusesSystemDisk {
      let mayBeDrained =
        node.role.isAgent && blueprint.spec.dcos.version.honorsMaintenance && nodeState.drain == nil
        && nodeState.storage.metadata?.has(.gone) != true
      return [step(.disks, node.name, reason: "mount the kept disks, and grow them if need be")]
        + (mayBeDrained && nodeState.isAssumedInstalled
          ? [step(.reactivate, node.name, reason: "it may have been drained")] : [])
    }
    if transition.createsVM, nodeState.keepsDataDisks {
      let more = node.role.isAgent ? ", and restore the checkpoint" : ""
      return [step(.disks, node.name, reason: "mount the kept disks" + more)]
    }
    guard !transition.createsVM else {
      let disks = DataDisk.text(node.size.dataDisks)
      return disks.map { [step(.disks, node.name, reason: "format and mount \($0)")] } ?? []
    }
    var steps: [PlannedStep] = []
    let isResized =
      nodeState.facts == nil && transition.appliedChanges.contains(where: \.needsFileSystemChange)
    if nodeState.vm?.metadata.awaitsDiskSetup == true || isResized {
      steps.append(step(.disks, node.name, reason: "mount new disks and grow the file systems"))
    }
    if let state = nodeState.vm?.record.state, state == .paused || state == .saved {
      steps.append(
        step.clock(node, reason: "the clock is behind because the VM was \(state.rawValue)"))
    }
    if nodeState.vm?.metadata.awaitsReactivation == true, nodeState.facts?.dcos.isFinished != false
    {
      steps.append(step(.reactivate, node.name, reason: "drained by an earlier run"))
    }
    return steps
  }
}

extension Blueprint {
  /// Describes how a node that was assumed to be installed differs from the cluster file.
  package func difference(on node: NodeSpec, _ reported: FactsReport) -> String? {
    let observed = ObservedCluster(hypervisors: [:], nodes: [node.name: .facts(reported)])
    guard case .facts(let facts)? = observed.translated(for: self).nodes[node.name] else {
      return nil
    }
    if node.role == .bootstrap {
      guard facts.generated == generation.inputs else {
        return "install files are missing or out of date"
      }
      guard facts.served != nil else { return "install files are not being served" }
    } else {
      guard facts.dcos == .installed(node.role) else { return "DC/OS is not installed" }
      guard facts.rebuild == nil else { return "a rebuild of the masters was interrupted" }
      let installed = [(node, facts.installedFrom ?? generation.inputs, facts.release)]
      guard UpgradeDecision(installed, wanted: generation.inputs).nodes.isEmpty else {
        return "DC/OS has another version or configuration"
      }
    }
    // These prerequisites are ignored, because they may be unmet only while the node is still
    // booting.
    let transient = ["docker:service", "module", "sysctl:", "port:"]
    let missing = facts.prerequisites.filter { item in
      item.needsFix && !transient.contains { item.item.hasPrefix($0) }
    }
    let due = ScriptSpec.Phase.allCases.flatMap { scripts($0, on: node) }
      .filter { !facts.scripts.contains($0.digest) }
    let names = missing.map(\.item) + due.map(\.name) + (facts.isTimeSet ? [] : ["time.servers"])
    return names.isEmpty ? nil : "to apply: " + names.joined(separator: ", ")
  }
}
