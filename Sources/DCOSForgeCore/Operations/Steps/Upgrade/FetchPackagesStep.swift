import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that downloads an upgrade's packages to a node while DC/OS keeps running.
struct FetchPackagesStep: Step {
  let node: NodeSpec
  let upgrade: NodeUpgrade

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let report = try await context.run(
      FetchPackagesRequest(for: try upgrade.request(context)), on: node,
      timeout: context.limits.transfer)
    return report.changed ? .changed(report.summary) : .unchanged(report.summary)
  }
}
