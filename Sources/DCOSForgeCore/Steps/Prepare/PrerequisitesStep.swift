import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Installs Docker and the packages and settings that DC/OS requires.
struct PrerequisitesStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let result = try await context.runWithProgress(
      .prepare(context.blueprint.preparation(node)), on: node,
      timeout: context.limits.prerequisites)
    let report = try result.reading(on: node.name, PrepareReport.init(_:on:))
    if let failure = report.failure(on: node.name) { throw failure }
    let fixed = report.items.filter { $0.state == .fixed }
    return fixed.isEmpty
      ? .unchanged("all \(report.items.count) prerequisites met")
      : .changed(fixed.map(\.item).joined(separator: ", "))
  }
}
