import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Stops the tasks of an agent whose VM is about to be removed; DC/OS before 2.0 cannot.
///
/// The agent can be reactivated afterward, unless it is among the `former` ones.
struct DrainStep: Step {
  let agent: NodeName
  var former: [FormerAgent] = []

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let erasesDisks = !former.isEmpty || context.blueprint.request.erasesDisks(of: agent)
    var outcome = StepOutcome.unchanged("not registered with Mesos")
    if let vm = try await context.machines.findVM(of: agent), vm.record.state == .running {
      let node = NodeSpec(name: agent, role: vm.metadata.role, address: vm.metadata.address)
      if context.spec.dcos.version.drainsAgents {
        // First, so that an agent that returns is reactivated.
        try await context.machines.updateMetadata(of: [node]) { $0.pending.insert(.reactivation) }
      }
      try await drive(node.address, context) { listed in
        guard let listed else { return .finish }
        guard listed.canDrain else {
          outcome = .unchanged("draining requires DC/OS 2.0 or later")
          return .finish
        }
        // Marathon gives up a volume only when its task ends as TASK_GONE_BY_OPERATOR
        // (`InstanceUpdater.scala`), which Mesos does not send for a task that a drain has ended.
        guard !erasesDisks || listed.volumes.isEmpty else {
          outcome = .unchanged("not drained, because it has persistent volumes")
          return .finish
        }
        // A disconnected agent cannot stop its tasks gracefully.
        let isDue = listed.drain == nil && (listed.isActive || listed.isDeactivated)
        outcome = isDue || listed.drain != nil ? .changed("drained") : .unchanged("disconnected")
        return isDue ? .send(.drain(agent: listed.id)) : .finish
      }
      if vm.metadata.agentID == nil, !vm.metadata.pending.contains(.installation) {
        try await context.recordAgentIDs(of: [node])
      }
    }
    guard !former.isEmpty else { return outcome }
    return try await MarkGoneStep(node: agent, agents: former).run(context)
  }

  /// An ``AgentTransition`` of an agent that is leaving, and may be unknown to Mesos already.
  func drive(
    _ address: IPv4Address, _ context: StepContext, skippedBy options: String = "--force",
    decide: (AgentsReport.Agent?) async -> AgentTransition.Action
  ) async throws(ForgeError) {
    let alternative =
      context.spec.node(agent) != nil
      ? "`dcosforge wipe \(agent) \(options)` skips the drain"
      : "Mesos drops an agent within minutes once its VM is powered off"
    let transition = AgentTransition(
      agent: agent, address: address, failure: "drain did not complete", alternative: alternative)
    try await transition.run(
      context,
      list: { (master, since) async throws(ForgeError) in
        try await context.mesos.cachedAgents(via: master, since: since, context.forge.clock) {
          $0.agents != nil && $0.agents(at: address).isEmpty
            && !$0.awaited.contains(address.description)
        }
      }, decide: decide)
  }
}
