import ForgeModel
import ForgePlanning

/// Drains an agent that was removed from the cluster file, and deletes its VM.
struct RetireStep: Step {
  let agent: NodeName

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    _ = try await DrainStep(agent: agent).run(context)
    return try await context.machines.delete(agent, before: .max)
  }
}
