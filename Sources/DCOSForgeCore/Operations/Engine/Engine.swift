import ForgeEvents
package import ForgeModel
package import ForgePlanning
package import ForgePorts
import ForgeRedaction
import ForgeSupport

/// The outcome and timing of one step, measured from the start of the run.
package struct StepRecord: Hashable, Sendable {
  package var step: PlannedStep
  package var outcome: StepOutcome
  /// The time at which the step started, or at which the engine decided not to run it.
  package var started: Duration
  package var ended: Duration

  package init(step: PlannedStep, outcome: StepOutcome, started: Duration, ended: Duration) {
    self.step = step
    self.outcome = outcome
    self.started = started
    self.ended = ended
  }

  /// Whether the run was stopped before this step could start.
  package var hasNotStarted: Bool { outcome == .stopped && started == ended }

  package var failure: ForgeError? {
    if case .failed(let error) = outcome { error } else { nil }
  }
}

/// The executor of a plan's steps. They run as child tasks; only ``run(_:)`` changes state.
package struct Engine: Sendable {
  /// A function that runs one attempt of a step.
  package typealias Performer =
    @Sendable (PlannedStep, _ deadline: Moment) async throws(ForgeError)
    -> StepOutcome

  let context: ForgeContext
  let limits: ParallelSpec
  let perform: Performer

  /// Runs a plan between the events that mark the start and the end of a run. `companion` runs
  /// beside the steps, and is canceled after the last one.
  package static func run(
    _ plan: Plan, of cluster: String, within limits: ParallelSpec, as command: String,
    _ context: ForgeContext, companion: @escaping @Sendable () async -> Void = {},
    _ perform: @escaping Performer
  ) async -> RunReport {
    context.emit(.runStarted(command: command, cluster: cluster, steps: plan.steps.count))
    let records = await withDiscardingTaskGroup { group in
      group.addTask { await companion() }
      defer { group.cancelAll() }
      return await Engine(context: context, limits: limits, perform: perform).run(plan)
    }
    let elapsed = context.clock.now.since(context.start)
    let report = RunReport(plan: plan, records: records, elapsed: elapsed)
    context.emit(.runFinished(report.status, elapsed: elapsed))
    return report
  }

  func run(_ plan: Plan) async -> [StepRecord] {
    var scheduler = Scheduler(plan: plan, limits: limits)
    return await withTaskGroup(of: (Int, StepRecord).self) { group in
      while true {
        let isStopping = context.stop.isRaised || Task.isCancelled
        emitFinished(scheduler.skipSteps(isStopping: isStopping, at: elapsed))
        for index in scheduler.start() {
          group.addTask { (index, await attempt(plan.steps[index])) }
        }
        guard let (index, record) = await group.next() else { break }
        scheduler.finish(index, record)
      }
      emitFinished(scheduler.failBlockedSteps(at: elapsed))
      return scheduler.records
    }
  }

  private var elapsed: Duration { context.clock.now.since(context.start) }

  private func emitFinished(_ records: ArraySlice<StepRecord>) {
    for record in records { context.emit(.stepFinished(record.step.id, record.outcome)) }
  }

  private func attempt(_ step: PlannedStep) async -> StepRecord {
    // Waiting for the lease does not count toward the step's time, and the operator may interrupt
    // the run during that wait.
    try? await LeaseFence.pass()
    guard !context.stop.isRaised, !Task.isCancelled else {
      context.emit(.stepFinished(step.id, .stopped))
      let now = elapsed
      return StepRecord(step: step, outcome: .stopped, started: now, ended: now)
    }
    let started = context.clock.now
    let deadline = started.advanced(by: step.limit)
    let policy = step.id.kind.row.retry
    var number = 1
    var outcome: StepOutcome
    let lag = Locked(Duration.zero)
    while true {
      let waits = number == 1 ? step.waits : []
      context.emit(.stepStarted(step.id, limit: step.limit, attempt: number, after: waits))
      outcome = await PollLag.$total.withValue(lag) { await runAttempt(step, deadline) }
      guard case .failed(let error) = outcome, error.disposition == .retry,
        number < policy.attempts, !context.stop.isRaised
      else { break }
      let delay = policy.delay(after: number, of: step.id, seed: context.jitterSeed)
      guard context.clock.now.advanced(by: delay) < deadline else { break }
      context.emit(.stepRetrying(step.id, error, delay: delay))
      if (try? await context.clock.sleep(for: delay)) == nil {
        outcome = .stopped
        break
      }
      number += 1
    }
    context.emit(.stepFinished(step.id, outcome), idle: lag.withLock(\.self))
    return StepRecord(
      step: step, outcome: outcome, started: started.since(context.start),
      ended: context.clock.now.since(context.start))
  }

  private func runAttempt(_ step: PlannedStep, _ deadline: Moment) async -> StepOutcome {
    let perform = self.perform
    do throws(ForgeError) {
      return try await withDeadline(deadline, on: context.clock, expired: { Self.expired(step) }) {
        () throws(ForgeError) in try await perform(step, deadline)
      }
    } catch {
      return error.category == .interrupted ? .stopped : .failed(error.redacted)
    }
  }

  private static func expired(_ step: PlannedStep) -> ForgeError {
    ForgeError(
      .timeout, "timed out after \(step.limit.brief)", on: step.id.description,
      next: [
        .external(
          .fixNode, "check the node, or increase the timeout under limits in the cluster file")
      ],
      disposition: .final)
  }
}

extension InputFile {
  package typealias Downloader = @Sendable (InputFile) async throws(ForgeError) -> LocalArtifact
}
