import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Drains an agent that is about to be deleted, marks it gone, and waits until the Mesos leader no
/// longer lists it.
struct DrainStep: Step {
  let agent: NodeName
  /// The metadata of its kept disks, if it has no VM.
  var kept: [OwnershipMark] = []

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard let mark = try await context.machines.findVM(of: agent)?.mark else {
      let known = kept.filter { $0.agentID != nil }
      guard !known.isEmpty else { return .notMarkedGone(agent) }
      return try await RecordedAgent.markGone(known, context)
    }
    var outcome: StepOutcome?
    try await drive(mark.address, context) { listed in
      guard let listed else { return .finish }
      // A disconnected agent cannot stop its tasks gracefully.
      if listed.canDrain, listed.drain == nil, listed.isActive || listed.isDeactivated {
        outcome = .changed("drained")
        return .send(.drain(agent: listed.id))
      }
      outcome = .changed(
        listed.canDrain ? "marked gone" : "marked gone (draining requires DC/OS 2.0 or later)")
      return .send(.markGone(agent: listed.id))
    }
    if let outcome { return outcome }
    return try await RecordedAgent(mark: mark).markGone(context)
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
