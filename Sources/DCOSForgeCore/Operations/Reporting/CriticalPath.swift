package import ForgeEngine
package import ForgePlanning
import ForgeSupport

/// The chain of steps that determined how long a run took. Its planning, durations and waits add up
/// to the run's duration.
package struct CriticalPath: Hashable, Sendable {
  /// The steps in execution order, without those that neither took time nor waited.
  package let steps: [StepID]
  /// The sum of the steps' durations, excluding planning and waits.
  package let duration: Duration
  /// The time before the run's first step started.
  package let planning: Duration
  /// How long each step was ready but held back by a `parallel` limit.
  package let waits: [StepID: Duration]

  /// The shortest wait that is shown. Anything shorter is the scheduler's own latency.
  private static let shortestWait = Duration.milliseconds(500)

  package init(_ records: [StepRecord]) {
    var byID = Dictionary(records.map { ($0.step.id, $0) }) { first, _ in first }
    let planning = records.map(\.started).min() ?? .zero
    var chain: [StepRecord] = []
    var waits: [StepID: Duration] = [:]
    var current = records.filter { $0.ended > $0.started }.max { $0.ended < $1.ended }
    while let record = current {
      // Each step is visited only once, because dependencies that were read from the journal of
      // past runs may form a cycle.
      byID[record.step.id] = nil
      current = record.step.waits.compactMap { byID[$0] }.max { $0.ended < $1.ended }
      let wait = record.started - (current?.ended ?? planning)
      if wait > .zero { waits[record.step.id] = wait }
      if record.ended > record.started || wait > .zero { chain.append(record) }
    }
    steps = chain.reversed().map(\.step.id)
    duration = chain.reduce(.zero) { $0 + ($1.ended - $1.started) }
    self.planning = planning
    self.waits = waits
  }

  package var total: Duration { waits.values.reduce(planning + duration, +) }

  package func shownWait(before step: StepID) -> Duration? {
    waits[step].flatMap { $0 < Self.shortestWait ? nil : $0 }
  }

  package var text: String {
    let parts = steps.flatMap { step in
      (shownWait(before: step).map { ["wait for a slot (\($0.brief))"] } ?? []) + [step.description]
    }
    return (["plan"] + parts).joined(separator: " → ")
  }
}
