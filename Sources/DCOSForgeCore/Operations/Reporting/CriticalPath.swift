package import ForgeEngine
package import ForgePlanning
import ForgeSupport

/// Describes the chain of steps that determined how long a run took. The chain is traced backward
/// from the step that finished last, each time to the dependency that finished last. The planning
/// time, the steps' durations and the time that `parallel` limits held the steps back add up to the
/// run's duration.
package struct CriticalPath: Hashable, Sendable {
  /// The steps are in execution order. Steps that neither took time nor waited are omitted.
  package let steps: [StepID]
  /// This is the sum of the steps' durations, excluding planning and waits.
  package let duration: Duration
  /// This is the time that passed before the run's first step started.
  package let planning: Duration
  /// Each value is how long the step was ready but held back by a `parallel` limit of the cluster
  /// file.
  package let waits: [StepID: Duration]

  /// Waits shorter than this are only the scheduler's own latency, and are not shown.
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

  /// Returns how long a `parallel` limit held the step back, or nil if that wait is too short to
  /// show.
  package func shownWait(before step: StepID) -> Duration? {
    waits[step].flatMap { $0 < Self.shortestWait ? nil : $0 }
  }

  /// Returns the path as one line, such as `plan → pool → wait for a slot (2m03s) → machine
  /// lxb001`.
  package var text: String {
    let parts = steps.flatMap { step in
      (shownWait(before: step).map { ["wait for a slot (\($0.brief))"] } ?? []) + [step.description]
    }
    return (["plan"] + parts).joined(separator: " → ")
  }
}
