import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that verifies that a node can download from the bootstrap node.
struct FetchStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let url = context.blueprint.wanted.bootstrapURL
    let report = try await context.run(
      FetchRequest(url: url), on: node, timeout: context.limits.preflight)
    return .unchanged(report.summary)
  }
}
