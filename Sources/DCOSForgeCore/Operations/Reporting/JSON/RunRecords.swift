import ForgeEngine
package import ForgeEvents
import ForgeModel
import ForgePlanning
package import ForgeState
import ForgeSupport

/// Lists all runs that dcosforge has recorded in its journal, for JSON output.
package struct HistoryRecord: Codable, Sendable {
  package struct Run: Codable, Sendable {
    /// This is the run's position among all recorded runs, counted from 1.
    package var run: Int
    package var command: String
    package var cluster: String
    /// The start time is in ISO 8601 format, in UTC.
    package var began: String
    /// This says how the run ended: `ended` if it exited by itself, `killed`, or `running` if it
    /// has not ended yet.
    package var end: String
    /// This is the exit code. The field is absent if the run was killed or is still running.
    package var exit: Int32?
    package var elapsedMilliseconds: Int64
    /// This is the number of steps in the run's plan.
    package var steps: Int
    /// This is the number of steps that changed something.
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
  /// Each entry describes an unreadable part of the journal file in which dcosforge records its
  /// runs.
  package var gaps: [String]

  package init(_ history: RunHistory) {
    runs = history.runs.map { Run($0, history.ending(of: $0)) }
    gaps = history.gaps
  }
}

/// Describes the timeline of a run, for JSON output.
package struct TimelineRecord: Codable, Sendable {
  /// Describes a step that took time or failed. Other steps are omitted from the timeline.
  package struct Step: Codable, Sendable {
    package var step: String
    /// This names the node that the step applies to, and is absent for a cluster-wide step.
    package var node: String?
    /// This names the hypervisor that the step applies to, and is present only if the step applies
    /// to one of several hypervisors.
    package var hypervisor: String?
    /// This is the step's result: `changed`, `unchanged`, `failed` or `stopped`.
    package var outcome: String
    /// The start and end times are measured from the start of the run.
    package var startedMilliseconds: Int64
    package var endedMilliseconds: Int64
    /// This is how much later the step could have finished without delaying the end of the run.
    package var slackMilliseconds: Int64
    /// This is true if the step is on the run's critical path, which is the chain of steps that
    /// determined the run's duration.
    package var critical: Bool
    /// This is how much longer the step took than in the run chosen for comparison. The field is
    /// absent if there is no such run, or if that run did not have this step.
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
  /// The steps are in the order in which they started.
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
