import ForgeEngine
package import ForgeEvents
package import ForgeFiles
import ForgeModel
import ForgePlanning
import ForgeSupport

/// The runs in the journal, for JSON output.
package struct HistoryRecord: Codable, Sendable {
  package struct Run: Codable, Sendable {
    /// The run's number, counted from 1.
    package var run: Int
    package var command: String
    package var cluster: String
    /// The start time, in ISO 8601 format in UTC.
    package var began: String
    /// One of `ended` (the run exited by itself), `killed` and `running`.
    package var end: String
    /// The exit code, if the run has `ended`.
    package var exit: Int32?
    package var elapsedMilliseconds: Int64
    /// The number of planned steps.
    package var steps: Int
    /// The number of steps that changed something.
    package var changes: Int

    enum CodingKeys: String, CodingKey {
      case run, command, cluster, began, end, exit, steps, changes
      case elapsedMilliseconds = "elapsed_ms"
    }

    package init(_ run: PastRun, _ ending: RunHistory.Ending) {
      self.run = run.number
      command = run.command
      cluster = run.cluster
      began = EventRecord.iso(run.began)
      switch ending {
      case .ended(let status):
        end = "ended"
        exit = status.rawValue
      case .running: end = "running"
      case .killed: end = "killed"
      }
      elapsedMilliseconds = run.elapsed.wholeMilliseconds
      steps = run.planned
      changes = run.changes
    }
  }

  package var schema = 1
  package var runs: [Run]
  /// The descriptions of the journal's unreadable parts.
  package var gaps: [String]

  package init(_ history: RunHistory) {
    runs = history.runs.map { Run($0, history.ending(of: $0)) }
    gaps = history.gaps
  }
}

/// The timeline of a run, for JSON output.
package struct TimelineRecord: Codable, Sendable {
  /// A step that took time or failed. Other steps are omitted.
  package struct Step: Codable, Sendable {
    package var step: String
    /// The node, or nil for a cluster-wide step.
    package var node: String?
    /// The hypervisor, if the step applies to one of several.
    package var hypervisor: String?
    /// One of `changed`, `unchanged`, `failed` and `stopped`.
    package var outcome: String
    /// The time from the start of the run to that of the step. The end is measured likewise.
    package var startedMilliseconds: Int64
    package var endedMilliseconds: Int64
    /// How much later the step could have finished without delaying the run.
    package var slackMilliseconds: Int64
    package var critical: Bool
    /// How much longer the step took than in the compared run, if that run had it.
    package var differenceMilliseconds: Int64?

    enum CodingKeys: String, CodingKey {
      case step, node, hypervisor, outcome, critical
      case startedMilliseconds = "started_ms"
      case endedMilliseconds = "ended_ms"
      case slackMilliseconds = "slack_ms"
      case differenceMilliseconds = "difference_ms"
    }
  }

  package var schema = 1
  package var run: HistoryRecord.Run
  package var comparedWith: HistoryRecord.Run?
  /// The steps, in the order in which they started.
  package var steps: [Step]

  enum CodingKeys: String, CodingKey {
    case schema, run, steps
    case comparedWith = "compared_with"
  }

  package init(_ history: RunHistory, _ run: PastRun, comparedWith other: PastRun?) {
    self.run = HistoryRecord.Run(run, history.ending(of: run))
    comparedWith = other.map { HistoryRecord.Run($0, history.ending(of: $0)) }
    let before = other.map { Timeline($0.records).durations } ?? [:]
    steps = Timeline(run.records).bars.map { bar in
      Step(
        step: bar.id.kind.rawValue, node: bar.id.node?.description, hypervisor: bar.id.hypervisor,
        outcome: bar.record.outcome.word, startedMilliseconds: bar.record.started.wholeMilliseconds,
        endedMilliseconds: bar.record.ended.wholeMilliseconds,
        slackMilliseconds: bar.slack.wholeMilliseconds, critical: bar.isCritical,
        differenceMilliseconds: before[bar.id].map { (bar.duration - $0).wholeMilliseconds })
    }
  }
}
