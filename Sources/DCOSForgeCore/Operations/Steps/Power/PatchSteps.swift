import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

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
        // No node has a record under a new ID, so each check runs anew.
        let check = OperatorProgram(.check, id: "\(context.forge.clock.wallMilliseconds)")
        _ = try await context.runCommand(line, as: check, on: node)
        return .done(.unchanged("the check passes"))
      } catch {
        var error = error
        error.disposition = .final
        let repeats = error.category == .step && context.now.since(began) < timeout
        return repeats ? .pending(error.summary, error) : .failed(error)
      }
    }
  }
}

/// A step that removes the nodes' records of a `restart --run`, so that the next one skips none.
struct FinishPatchStep: Step {
  let nodes: [NodeSpec]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    try await context.machines.record(.patchEnded, of: nodes)
    return .changed("all nodes are done")
  }
}

extension StepContext {
  /// Runs the command of `--run`, unless it has succeeded on the node since this patch began.
  func runPatch(_ line: String, on node: NodeSpec) async throws(ForgeError) -> ScriptReport {
    let patch = blueprint.request.patch
    let period = min(forge.began / 1000, wallSeconds)...wallSeconds
    var id = ""
    try await machines.updateMetadata(of: [node]) { (metadata) throws(ForgeError) in
      let record = patch.record(in: metadata, during: period) ?? patch.record(at: period.upperBound)
      if let record { try metadata.apply(.patchBegun(record)) }
      id = record?.id ?? ""
    }
    return try await runCommand(line, as: OperatorProgram(.command, id: id), on: node)
  }

  fileprivate func runCommand(_ line: String, as program: OperatorProgram, on node: NodeSpec)
    async throws(ForgeError) -> ScriptReport
  {
    var command = OperatorCommandLine(line, as: program, on: node, of: spec)
    let report = try await runOnce(program, on: node) { attempt in
      command.attempt = attempt
      return command
    }
    if let failure = report.failure(of: program.kind, on: node.name) { throw failure }
    return report
  }
}
