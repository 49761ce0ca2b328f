import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that configures time synchronization, and waits until the kernel confirms it.
struct TimeStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let settings = context.blueprint.timeSettings(node)
    let timeout = context.limits.timeSync
    let changed = try await context.run(TimeRequest(settings), on: node, timeout: timeout).changed
    let interval = PollInterval.backoff(from: .milliseconds(500), upTo: .seconds(3))
    let source = try await context.forge.poll(until: context.deadline, every: interval) {
      () async throws(ForgeError) -> PollResult<String> in
      let clock = try await context.run(ClockRequest(), on: node, timeout: timeout)
      let isLocalServer = settings.clientNetwork != nil && clock.source == ClockRecord.local
      if clock.isGood || isLocalServer { return .done(clock.source) }
      context.progress("not synchronized yet (\(clock.source))")
      return .pending(clock.source, unsynchronized(clock, after: timeout))
    }
    let text = "synchronized by \(source)"
    return changed ? .changed(text) : .unchanged(text)
  }

  private func unsynchronized(_ clock: ClockRecord, after timeout: Duration) -> ForgeError {
    ForgeError(
      .timeout, "clock not synchronized after \(timeout.brief)", on: node.name.description,
      observed: "\(clock.source), error \(clock.errorMilliseconds.map { "\($0) ms" } ?? "unknown")",
      next: [
        .run(.exec("chronyc sources", on: node.name), to: "check its time sources"),
        .edit("set other NTP servers in time.servers"),
      ],
      disposition: .final, code: .clockUnsynchronised)
  }
}
