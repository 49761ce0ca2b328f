package import ForgeEngine
package import ForgePlanning
import ForgeSupport

/// The chain of steps that decided how long a run took: from the step that ended last, back through
/// the one that each waited for last.
///
/// Planning, the steps and their waits for a free slot add up to the run.
package struct CriticalPath: Hashable, Sendable {
  /// The chain, first step first; steps that neither took time nor waited are left out.
  package let steps: [StepID]
  /// The sum of the steps' times.
  package let duration: Duration
  /// The time before the first step of the run.
  package let planning: Duration
  /// How long a step was ready while a limit under `parallel` held it back.
  package let waits: [StepID: Duration]

  /// Shorter waits are the scheduler's own latency, and are not shown.
  private static let shortestWait = Duration.milliseconds(500)

  /// Finds the path in the records of a run.
  package init(_ records: [StepRecord]) {
    var byID = Dictionary(records.map { ($0.step.id, $0) }) { first, _ in first }
    let planning = records.map(\.started).min() ?? .zero
    var chain: [StepRecord] = []
    var waits: [StepID: Duration] = [:]
    var current = records.filter { $0.ended > $0.started }.max { $0.ended < $1.ended }
    while let record = current {
      // A journal may hold a cycle.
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

  /// The wait before a step, unless it is too short to show.
  package func shownWait(before step: StepID) -> Duration? {
    waits[step].flatMap { $0 < Self.shortestWait ? nil : $0 }
  }

  /// Such as `plan → pool → wait for a slot (2m03s) → machine lxb001`.
  package var text: String {
    let parts = steps.flatMap { step in
      (shownWait(before: step).map { ["wait for a slot (\($0.brief))"] } ?? []) + [step.description]
    }
    return (["plan"] + parts).joined(separator: " → ")
  }
}
