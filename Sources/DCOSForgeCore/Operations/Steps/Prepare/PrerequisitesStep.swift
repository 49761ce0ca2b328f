import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that installs Docker and the packages and settings that DC/OS requires.
struct PrerequisitesStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let preparation = context.blueprint.preparation(node)
    let report = try await context.run(
      preparation, on: node, timeout: context.limits.prerequisites, showsProgress: true)
    if let failure = report.failure(on: node.name, packages: preparation.packages) { throw failure }
    let fixed = report.items.filter { $0.state == .fixed }
    return fixed.isEmpty
      ? .unchanged("all \(report.items.count) prerequisites met")
      : .changed(fixed.map(\.item).joined(separator: ", "))
  }
}
