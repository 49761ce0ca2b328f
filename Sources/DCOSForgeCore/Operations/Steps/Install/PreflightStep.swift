import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that runs the preflight checks of DC/OS and of dcosforge.
struct PreflightStep: Step {
  let node: NodeSpec
  let files: StepInput<ServedFiles>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let installation = Installation(of: node, files: try files.get(), context)
    let report = try await context.run(
      PreflightRequest(installation), on: node, timeout: context.limits.preflight)
    let failures = report.failures
    guard failures.isEmpty else {
      var error = ForgeError(
        .step, "\(failures.count.of("preflight check")) failed", on: node.name.description,
        observed: failures.map(\.line).joined(separator: "\n"),
        next: [
          .external(
            .fixNode,
            "fix these and run \(dcosforge: "up") again; nothing was installed on this node")
        ],
        code: failures.lazy.compactMap(\.code).first)
      error.findings = failures.map { .init(check: $0.check, detail: $0.detail, fix: $0.fix) }
      throw error
    }
    return .unchanged(
      report.isInstalled ? "already installed" : "\(report.findings.count) checks passed")
  }
}

extension PreflightFinding {
  var line: String {
    (detail.isEmpty ? check : "\(check): \(detail)") + (fix.isEmpty ? "" : " → \(fix)")
  }
}
