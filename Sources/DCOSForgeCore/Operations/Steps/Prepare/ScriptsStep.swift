import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that runs the operator's scripts for one phase, up to the first failure.
struct ScriptsStep: Step {
  let node: NodeSpec
  let phase: ScriptSpec.Phase

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    var ran: [String] = []
    for script in context.blueprint.scripts(phase, on: node) {
      context.progress(script.name)
      let report = try await context.runOnce(script.program, on: node) { attempt in
        var script = script
        script.attempt = attempt
        return script
      }
      if let failure = report.failure(of: script, on: node.name) { throw failure }
      if report.state == .succeeded { ran.append(script.name) }
    }
    return ran.isEmpty ? .unchanged("already run") : .changed(ran.joined(separator: ", "))
  }
}
