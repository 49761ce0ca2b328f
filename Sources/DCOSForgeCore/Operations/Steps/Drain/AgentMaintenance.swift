import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol

/// The draining and reactivation of a Mesos agent, which stays registered throughout.
struct AgentMaintenance {
  let agent: NodeSpec
  /// Whether a drain is recorded in the VM's metadata, so that a later run reactivates the agent.
  var recordsDrain = false

  /// Stops the agent's tasks. The agent receives no new tasks until it is reactivated.
  func drain(_ context: StepContext) async throws(ForgeError) {
    try await transition(failure: "drain did not complete", context) {
      $0.drain == .drained ? .finish : .send(.drain(agent: $0.id))
    }
  }

  func reactivate(_ context: StepContext) async throws(ForgeError) {
    try await transition(failure: "reactivation did not complete", context) { listed in
      guard listed.isDeactivated else { return .finish }
      // Reactivating a disconnected agent crashes the Mesos leader in DC/OS 2.0.0 to 2.0.4
      // (MESOS-10116).
      if let state = try? await context.mesos.state(of: agent), listed.isRegistration(of: state) {
        return .send(.reactivate(agent: listed.id))
      }
      var blocker = AgentTransition.Blocker.unregistered(agent.name)
      blocker.advice += " (if it has registered, synchronize the clocks and restart that unit)"
      return .wait(blocker)
    }
  }

  private func transition(
    failure: String, _ context: StepContext,
    decide: (AgentsReport.Agent) async -> AgentTransition.Action
  ) async throws(ForgeError) {
    let id = try? await context.mesos.state(of: agent).id
    let transition = AgentTransition(
      agent: agent.name, address: agent.address, failure: failure, recordsDrain: recordsDrain)
    try await transition.run(
      context.limited(to: context.limits.join),
      list: { (master, _) async throws(ForgeError) in
        try await context.mesos.agents(via: master, id: id)
      },
      decide: { listed in
        guard let listed else { return .wait(.unregistered(agent.name)) }
        return await decide(listed)
      })
  }
}
