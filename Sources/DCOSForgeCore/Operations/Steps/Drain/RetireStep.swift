import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Takes a node that was removed from the cluster file out of service, and keeps its disks.
///
/// The agent is not marked gone, because Mesos would then reject the agent ID stored on those disks
/// (`Master::reregisterSlave`), and Marathon would release the persistent volumes on them.
struct RetireStep: Step {
  let agent: NodeName

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    guard let vm = try await machines.findVM(of: agent) else {
      return .unchanged("the VM no longer exists")
    }
    let node = NodeSpec(name: agent, role: vm.metadata.role, address: vm.metadata.address)
    if vm.record.state.isOn, !vm.metadata.pending.contains(.installation) {
      try await context.guardAgent(node, before: "retire")
    }
    if node.role.isAgent, vm.metadata.agentID == nil {
      try await context.recordAgentIDs(of: [node])
    }
    if node.role.isAgent, context.spec.dcos.version.drainsAgents {
      // The pending reactivation is recorded before the drain, so that a later run reactivates the
      // agent if it is added back to the cluster file.
      try await machines.updateMetadata(of: [node]) { $0.pending.insert(.reactivation) }
      let limited = context.limited(to: context.limits.join)
      try await DrainStep(agent: agent).runTransition(node.address, limited) { listed in
        guard let listed, listed.canDrain, listed.drain == nil, listed.isActive else {
          return .finish
        }
        return .send(.drain(agent: listed.id))
      }
    }
    // A master is stopped without checking the quorum, because it may be removed from the
    // cluster only if it has never been part of the quorum.
    let isMember = node.role.isAgent && vm.metadata.hasCompletedFirstBoot
    _ = try await StopStep(node: node, mode: isMember ? .guarded : .forced).run(context)
    try await machines.undefineKeepingDisks(try await machines.findVM(of: agent) ?? vm)
    return .changed("retired; its disks are kept")
  }
}
