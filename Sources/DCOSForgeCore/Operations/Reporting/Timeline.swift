package import ForgeEngine
package import ForgePlanning

/// When each step of a run worked, and how much time it had left.
package struct Timeline: Sendable {
  /// A step that worked.
  package struct Bar: Sendable {
    package let record: StepRecord
    /// How much later it could have ended without the run's end being later.
    package let slack: Duration
    /// Whether it is on the critical path.
    package let isCritical: Bool

    package var id: StepID { record.step.id }
    package var duration: Duration { record.ended - record.started }
  }

  /// The steps that took time or failed, in the order in which they began.
  package let bars: [Bar]
  package let path: CriticalPath
  /// When the last step ended.
  package let end: Duration

  /// Takes the records of a run, in the order in which the steps ended.
  package init(_ records: [StepRecord]) {
    let end = records.map(\.ended).max() ?? .zero
    let path = CriticalPath(records)
    let critical = Set(path.steps)
    let followers = StepWaits(records.map(\.step)).followers
    var slack = Array(repeating: Duration.zero, count: records.count)
    // What waited for a step ended after it.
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

  /// How long each step took.
  package var durations: [StepID: Duration] {
    Dictionary(bars.map { ($0.id, $0.duration) }) { first, _ in first }
  }
}
