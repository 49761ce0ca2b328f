import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeRedaction

/// A step that runs the operator's scripts for one phase, up to the first failure.
struct ScriptsStep: Step {
  let node: NodeSpec
  let phase: ScriptSpec.Phase

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    var ran: [String] = []
    for script in context.blueprint.scripts(phase, on: node) {
      // Output is not streamed as progress: a multi-line secret can only be redacted as a whole.
      context.progress(script.name)
      let result = try await context.run(
        .runScript(script), on: node, timeout: context.limits.scripts)
      var report = try ScriptReport(result, on: node.name)
      report.output = Redaction().text(report.output)
      if let failure = report.failure(of: script, on: node.name) { throw failure }
      if report.state == .succeeded { ran.append(script.name) }
    }
    return ran.isEmpty ? .unchanged("already run") : .changed(ran.joined(separator: ", "))
  }
}
