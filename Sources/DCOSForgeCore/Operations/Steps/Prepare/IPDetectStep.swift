import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that runs ip-detect as DC/OS does, and fails unless it prints the node's address.
struct IPDetectStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let genconf = context.blueprint.wanted.genconf
    let script = genconf.installedDetect ?? genconf.ipDetect
    let report = try await context.run(
      DetectIPRequest(script), on: node, timeout: context.limits.preflight)
    if let failure = report.failure(of: script, on: node, genconf: context.spec.dcos.genconf) {
      throw failure
    }
    return .unchanged("prints \(node.address)" + (report.slownessWarning.map { "; \($0)" } ?? ""))
  }
}
