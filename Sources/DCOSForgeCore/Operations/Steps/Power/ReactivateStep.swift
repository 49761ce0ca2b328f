import ForgeClusterAccess
import ForgeModel
import ForgePlanning

/// Lets an agent that was drained for a restart get tasks again.
struct ReactivateStep: Step {
  let agent: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard try await context.machines.vm(of: agent).metadata.pending.contains(.reactivation) else {
      return .unchanged("not drained")
    }
    try await reactivate(context)
    try await context.machines.updateMetadata(of: [agent]) { $0.pending.remove(.reactivation) }
    return .changed("reactivated")
  }

  /// Waits for the agent to register first.
  func reactivate(_ context: StepContext) async throws(ForgeError) {
    // Until then its ID may still change.
    _ = try await JoinStep(agent: agent).registeredState(context)
    try await AgentMaintenance(agent: agent).reactivate(context)
  }
}
