import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that reactivates an agent that a run has drained.
struct ReactivateStep: Step {
  let agent: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard try await context.machines.vm(of: agent).metadata.has(.reactivation) else {
      return .unchanged("not drained")
    }
    // An agent that has returned to a broken installation never registers.
    guard (try? await context.facts(of: agent))?.dcos.isFinished != false else {
      return .unchanged("DC/OS is not installed")
    }
    try await reactivate(context)
    try await context.machines.record(.reactivated, of: [agent])
    return .changed("reactivated")
  }

  func reactivate(_ context: StepContext) async throws(ForgeError) {
    // The agent's ID may still change until the agent has registered.
    _ = try await JoinStep(agent: agent).registeredState(context)
    try await AgentMaintenance(agent: agent).reactivate(context)
  }
}
