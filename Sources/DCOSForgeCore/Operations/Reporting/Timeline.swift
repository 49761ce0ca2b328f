package import ForgeEngine
package import ForgePlanning

/// The times at which the steps of a run were active, with their slack.
package struct Timeline: Sendable {
  /// A step that took time or failed.
  package struct Bar: Sendable {
    package let record: StepRecord
    /// How much later the step could have finished without delaying the run.
    package let slack: Duration
    package let isCritical: Bool

    package var id: StepID { record.step.id }
    package var duration: Duration { record.ended - record.started }
  }

  /// The bars, in the order in which their steps started.
  package let bars: [Bar]
  package let path: CriticalPath
  /// The end of the last step, measured from the start of the run.
  package let end: Duration

  /// Creates a timeline from `records`, which must be in the order in which the steps finished.
  package init(_ records: [StepRecord]) {
    let end = records.map(\.ended).max() ?? .zero
    let path = CriticalPath(records)
    let critical = Set(path.steps)
    let followers = StepGraph(records.map(\.step)).followers
    var slack = Array(repeating: Duration.zero, count: records.count)
    // A step's dependents finished after it, so iterating in reverse computes their slack first.
    for place in records.indices.reversed() {
      let ended = records[place].ended
      slack[place] = followers[place].reduce(end - ended) { least, follower in
        min(least, records[follower].started - ended + slack[follower])
      }
    }
    let worked = records.indices.filter { place in
      records[place].ended > records[place].started || records[place].failure != nil
    }
    bars = worked.map { place in
      Bar(
        record: records[place], slack: max(.zero, slack[place]),
        isCritical: critical.contains(records[place].step.id))
    }.sorted { one, other in
      (one.record.started, one.record.ended, one.id.description)
        < (other.record.started, other.record.ended, other.id.description)
    }
    self.path = path
    self.end = end
  }

  package var durations: [StepID: Duration] {
    Dictionary(bars.map { ($0.id, $0.duration) }) { first, _ in first }
  }
}
