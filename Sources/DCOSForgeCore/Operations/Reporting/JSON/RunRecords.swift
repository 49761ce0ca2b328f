import ForgeEngine
package import ForgeEvents
import ForgeModel
import ForgePlanning
package import ForgeState
import ForgeSupport

/// All runs as a JSON value, schema 1.
package struct HistoryRecord: Codable, Sendable {
  /// A run.
  package struct Run: Codable, Sendable {
    /// Its place in the journal, from 1.
    package var run: Int
    package var command: String
    package var cluster: String
    /// When it began, ISO 8601 in UTC.
    package var began: String
    /// `ended`, `running` or `killed`.
    package var end: String
    /// The exit code; absent unless it ended.
    package var exit: Int32?
    package var elapsedMilliseconds: Int64
    /// How many steps were planned.
    package var steps: Int
    /// How many steps changed something.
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

  /// The version of this form.
  package var schema = 1
  package var runs: [Run]
  /// What could not be read, in words.
  package var gaps: [String]

  package init(_ history: RunHistory) {
    runs = history.runs.map { Run($0, history.ending(of: $0)) }
    gaps = history.gaps
  }
}

/// The timeline of a run as a JSON value, schema 1.
package struct TimelineRecord: Codable, Sendable {
  /// A step that took time or failed.
  package struct Step: Codable, Sendable {
    package var step: String
    /// Absent for a step of the whole cluster.
    package var node: String?
    /// The step's hypervisor, where the cluster has several.
    package var hypervisor: String?
    /// `changed`, `unchanged`, `failed` or `stopped`.
    package var outcome: String
    /// Since the run's beginning.
    package var startedMilliseconds: Int64
    /// Since the run's beginning.
    package var endedMilliseconds: Int64
    /// How much later it could have ended without the run's end being later.
    package var slackMilliseconds: Int64
    /// Whether it is on the critical path.
    package var critical: Bool
    /// How much longer it took than in the other run; absent without one, or when it is not there.
    package var differenceMilliseconds: Int64?

    enum CodingKeys: String, CodingKey {
      case step, node, hypervisor, outcome, critical
      case startedMilliseconds = "started_ms"
      case endedMilliseconds = "ended_ms"
      case slackMilliseconds = "slack_ms"
      case differenceMilliseconds = "difference_ms"
    }
  }

  /// The version of this form.
  package var schema = 1
  package var run: HistoryRecord.Run
  /// The run that it is compared with.
  package var comparedWith: HistoryRecord.Run?
  /// In the order in which they began.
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
