import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeRedaction

/// A step that runs the command of `restart --check` on a node, until it passes or `timeout` ends.
struct CheckStep: Step {
  let node: NodeSpec
  var timeout = Duration.seconds(10)

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard let line = context.blueprint.request.patch.check else { return .unchanged("no check") }
    let began = context.now
    let expiry = ForgeError(
      .timeout, "the command of --check did not end", on: "\(node.name)",
      next: [.retry("fix the cause, then run the command again")], disposition: .final)
    context.progress("running the command of --check")
    return try await context.wait(timeout: expiry, minInterval: .seconds(3)) {
      do throws(ForgeError) {
        try await context.runCommand(line, ofOption: "--check", on: node)
        return .done(.unchanged("the check passes"))
      } catch {
        var error = error
        error.disposition = .final
        return context.now.since(began) < timeout ? .pending(error.summary, error) : .failed(error)
      }
    }
  }
}

/// A step that removes the nodes' records of a `restart --run`, so that the next one skips none.
struct FinishPatchStep: Step {
  let nodes: [NodeSpec]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    try await context.machines.updateMetadata(of: nodes) { $0.patch = nil }
    return .changed("all nodes are done")
  }
}

extension StepContext {
  func runCommand(_ line: String, ofOption option: String, on node: NodeSpec)
    async throws(ForgeError)
  {
    // Output is not streamed as progress: a multi-line secret can only be redacted as a whole.
    let result = try await run(
      .runCommand(OperatorCommandLine(line, on: node, of: spec)), on: node, timeout: limits.scripts)
    var report = try ScriptReport(result, on: node.name)
    report.output = Redaction().text(report.output)
    if let failure = report.failure(ofOption: option, on: node.name) { throw failure }
  }
}
