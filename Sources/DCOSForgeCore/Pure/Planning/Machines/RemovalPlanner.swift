import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// The planner that takes wiped and retired nodes out of the cluster.
struct RemovalPlanner {
  let inventory: ClusterInventory
  let nodes: [NodeName: ObservedCluster.Node]
  let startingMasterSteps: [StepID]
  let rebuildsMasters: Bool
  let erasure: ErasurePlanner
  let step: StepFactory
  private var spec: ClusterSpec { inventory.spec }
  private var request: Request { inventory.request }

  func steps(_ nodeState: NodeState) -> [PlannedStep] {
    let node = nodeState.node
    var steps = leavesMesos(node) ? mesosSteps(nodeState) : []
    if needsQuorumGuard(nodeState) {
      steps.append(
        step(
          .quorumGuard, node.name, reason: "the other masters must keep the quorum without it",
          requires: agentSteps(before: node), after: startingMasterSteps))
    }
    let isFull = erasure.erasesDisksFirst(for: node.name)
    let erased = erasure.losses(of: nodeState, beforeNewVM: true)
    guard nodeState.isReplaced || !erased.isEmpty else { return steps }
    var remove = step(
      .remove(node.name), reason: removeReason(nodeState, erases: !erased.isEmpty),
      requires: agentSteps(before: node)
        + (node.role == .master ? spec.nodes(.master) : []).map { StepID(.quorumGuard, $0.name) })
    if nodeState.isReplaced, let vm = nodeState.vm {
      remove.losses = step.assessor.removal(of: vm, erases: request.erasesDisks(of: node.name))
        .filter { !$0.erasesDiskData }
    }
    remove.losses += erased
    guard isFull, !erased.isEmpty else { return steps + [remove] }
    remove.losses.append(Loss(.erase, .undo, of: node.name, "the chance to undo the wipe"))
    if leavesMesos(node), case let former = erasure.agents(of: nodeState), !former.isEmpty {
      remove.action = .remove(node.name, markingGone: former)
      remove.losses.append(.markGone(node.name))
      remove.limit += spec.limits.join
    }
    return steps + [remove]
  }

  func needsQuorumGuard(_ nodeState: NodeState) -> Bool {
    nodeState.isReplaced && nodeState.node.role == .master && leavesGracefully(nodeState.node)
      && nodeState.vm?.record.state == .running && !remainingMasters.isEmpty
      && (!rebuildsMasters || request.command == .wipe)
  }

  private func leavesMesos(_ node: NodeSpec) -> Bool {
    node.role.isAgent && leavesGracefully(node) && mayHaveRunningMaster
  }

  /// Returns the steps that drain an agent and mark it gone in Mesos. The agent is marked gone as
  /// late as possible because, unlike a drain, that cannot be undone.
  private func mesosSteps(_ nodeState: NodeState) -> [PlannedStep] {
    let name = nodeState.node.name
    let former = erasure.agents(of: nodeState)
    let drain = step(.drain, name, reason: "drain tasks before removal", after: startingMasterSteps)
    // If the disks go first, `remove` marks the agent gone. The drain proves that Mesos responds.
    if erasure.erasesDisksFirst(for: name), !former.isEmpty { return [drain] }
    let hasTasks =
      nodeState.isReplaced && nodeState.vm?.record.state == .running
      && inventory.mayHaveRegistered(nodeState.node)
    guard !former.isEmpty else { return hasTasks ? [drain] : [] }
    // Mesos forgets the old agent ID when the new agent registers (`Master::_registerSlave`).
    // Before DC/OS 2.0, the old agent must also be marked gone before it becomes unreachable
    // (MESOS-9545), which it does in the five minutes that installing the prerequisites may take.
    let installsPrerequisites =
      nodeState.layerBuild != nil
      || request.extent.lastStage > .machines && !inventory.hasLayer(for: nodeState.node)
    let isUrgent =
      installsPrerequisites && !spec.dcos.version.endsUnreachableTasks
      || spec.nodes(.master).contains(where: isRemovedWhileOn)
    let markGone = step(
      .markGone(name, agents: former), reason: "its apps give up their persistent volumes",
      requires: isUrgent ? [] : [StepID(.reachable, name), StepID(.preflight, name)],
      after: startingMasterSteps)
    return (hasTasks ? [drain] : []) + [markGone]
  }

  private func leavesGracefully(_ node: NodeSpec) -> Bool {
    !request.force || !inventory.replacement.nodes.contains(node.name)
  }

  private func isRemovedWhileOn(_ master: NodeSpec) -> Bool {
    guard case .replace(let record) = inventory.transition(master) else { return false }
    return record.state != .shutoff
  }

  /// Returns the steps of wiped agents that must succeed before the node is removed.
  ///
  /// A running master may be the Mesos leader, whose successor would await a removed agent for ten
  /// minutes and tell no framework that it is gone (MESOS-9739). A master that is off does not
  /// wait, as a drain may need its replacement. It does wait if no master stays, because a new
  /// Marathon would not know the persistent volumes of an agent that an interrupted wipe has left.
  private func agentSteps(before node: NodeSpec) -> [StepID] {
    guard node.role == .master, isRemovedWhileOn(node) || remainingMasters.isEmpty else {
      return []
    }
    return spec.nodes.filter { $0.role.isAgent && inventory.transition($0).createsVM }.flatMap {
      agent in [.drain, .remove, .markGone].map { StepID($0, agent.name) }
    }
  }

  private func removeReason(_ nodeState: NodeState, erases: Bool) -> String {
    let name = nodeState.node.name
    guard nodeState.isReplaced else { return "erases the disks that its VM left" }
    guard inventory.replacement.nodes.contains(name) else {
      return "its wipe is unfinished; keeps its disks"
    }
    guard request.erasesDisks(of: name) else { return "VM is replaced; keeps its disks" }
    return "VM is replaced; " + (erases ? "erases its disks first" : "its disks are erased last")
  }

  /// The masters that may belong to a ZooKeeper ensemble and that the plan does not recreate.
  private var remainingMasters: [NodeSpec] {
    spec.nodes(.master).filter { master in
      guard !inventory.transition(master).createsVM else { return false }
      return if case .facts(let facts)? = nodes[master.name] {
        facts.dcos.isFinished
      } else {
        true
      }
    }
  }

  /// Whether a Mesos master may be running, so that an agent can be drained.
  private var mayHaveRunningMaster: Bool {
    // A `wipe` without `--rejoin` starts no master, so it needs a quorum that already runs.
    guard !rebuildsMasters, request.extent.lastStage > .machines || inventory.hasRunningQuorum()
    else { return false }
    return spec.nodes(.master).contains { master in
      switch nodes[master.name] {
      case .facts(let facts): facts.dcos == .installed(.master)
      case .unreachable: true
      case .notRunning, nil: false
      }
    }
  }

  var retirementWarnings: [String] {
    guard request.command.canRunStep(.retire) else {
      return inventory.departed.map {
        "\($0.metadata.node) is not in the cluster file; only \(dcosforge: "up") retires it"
      }
    }
    let count = spec.dcos.version.limitsAgentRemoval ? retirementSteps(requiring: []).count : 0
    guard count > 1 else { return [] }
    // Mesos drops the first agent after 20 pings of 15 seconds, which is 5 minutes.
    return [
      "DC/OS 1.11 drops one agent every 20 minutes: tasks of the \(count) retired agents may "
        + "take \(5 + 20 * (count - 1)) minutes to restart elsewhere; retire one at a time"
    ]
  }

  func retirementSteps(requiring everything: [StepID]) -> [PlannedStep] {
    guard case .cluster = request.extent, request.command.canRunStep(.retire) else { return [] }
    return inventory.departed.filter(\.metadata.mayRetire).map { (_, metadata) in
      step(
        .retire, metadata.node, reason: "removed from the cluster file; its disks are kept",
        requires: everything)
    }
  }
}

extension Plan {
  /// Creates the plan that reactivates the drained `agents` whose wipe is not yet recorded. They
  /// get their VMs' addresses in `spec`, because the wipe may have been meant to change those.
  package init(
    reactivating agents: Set<NodeName>, among domains: [DomainRecord], of spec: inout ClusterSpec
  ) {
    let drained = ClusterIdentity(spec).owned(among: domains).filter { record, metadata in
      agents.contains(metadata.node) && record.state == .running
        && metadata.has(.reactivation) && metadata.drain == nil && !metadata.isPendingReplacement
        && !metadata.isWipingSystemDisk
    }.map(\.metadata)
    let addresses = Dictionary(drained.map { ($0.node, $0.address) }) { first, _ in first }
    spec.nodes = spec.nodes.map { node in
      var node = node
      node.address = addresses[node.name] ?? node.address
      return node
    }
    let limit = spec.limits.join
    self.init(
      steps: addresses.keys.sorted().map {
        PlannedStep(
          .plain(StepID(.reactivate, $0)), reason: "drained, but not taken down", limit: limit)
      })
  }
}
