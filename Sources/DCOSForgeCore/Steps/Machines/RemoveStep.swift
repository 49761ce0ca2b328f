import ForgeModel
import ForgePlanning

/// Deletes a node's VM and volumes of earlier generations.
struct RemoveStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    try await context.machines.delete(node.name, before: context.blueprint.generation(node))
  }
}
