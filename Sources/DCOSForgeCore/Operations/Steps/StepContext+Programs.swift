import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeRedaction
import ForgeSupport

extension StepContext {
  /// The longest wait within one SSH exchange, so that a connection that died silently is noticed.
  private static let longestPatience: Int64 = 60

  /// Returns the outcome of an operator's program, which `task` starts only if it is due. Outlasts
  /// lost connections and reboots. After any error but a `step` error, the program may still run.
  ///
  /// Output is not streamed as progress: a multi-line secret can only be redacted as a whole.
  func runOnce<Request: NodeTask<ScriptReport>>(
    _ program: OperatorProgram, on node: NodeSpec, task: (OperatorProgram.Attempt) -> Request
  ) async throws(ForgeError) -> ScriptReport {
    // The last report must arrive before the step's own deadline.
    let end = min(
      now.advanced(by: limits.scripts),
      deadline.advanced(by: .zero - min(.seconds(5), deadline.since(now) / 4)))
    var silentSince: Moment?
    while true {
      let patience = max(1, min(end.since(now).wholeSeconds, Self.longestPatience))
      var report: ScriptReport
      do throws(ForgeError) {
        report = try await run(
          task(.init(run: forge.began, patience: patience)), on: node,
          timeout: .seconds(patience) + connections.queryTimeout * 2)
        guard report.state != .stopping else {
          throw ForgeError(
            .unreachable, "is shutting down", on: "\(node.name)", disposition: .retry,
            code: .nodeSilent)
        }
      } catch {
        guard error.disposition == .retry, error.category != .interrupted else { throw error }
        let since = silentSince ?? now
        silentSince = since
        try await pause(after: error, on: node, until: since.advanced(by: limits.boot))
        continue
      }
      silentSince = nil
      report.output = Redaction().text(report.output)
      if report.state == .busy { throw program.stillRunning(on: node.name) }
      guard report.state == .running else { return report }
      guard end.since(now) < .seconds(1) else { continue }
      var error = program.stillRunning(on: node.name)
      error.category = .timeout
      error.summary += " after limits.scripts, \(limits.scripts.brief)"
      if !report.output.isEmpty { error.observed = ReportText.tail(report.output) }
      throw error
    }
  }

  /// Waits before the next login, or throws if the node is not coming back.
  private func pause(after error: ForgeError, on node: NodeSpec, until limit: Moment)
    async throws(ForgeError)
  {
    await connections.close(node.name)
    if forge.stop.isRaised { throw .stopped }
    machines.inventory.invalidate(node.name)
    var isOff = false
    if node.existing == nil { isOff = (try? await machines.vm(of: node))?.record.state == .shutoff }
    let next = now.advanced(by: .seconds(3))
    guard !isOff, next < min(limit, deadline) else {
      var error = error
      error.disposition = .final
      if error.category == .step { error.category = .unreachable }
      throw error
    }
    progress(error.summary)
    do { try await forge.clock.sleep(until: next) } catch { throw .stopped }
  }
}
