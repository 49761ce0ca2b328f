package import ForgeEngine
package import ForgeEvents
package import ForgeModel
package import ForgePlanning
import ForgeSupport
internal import FoundationEssentials
internal import Glibc

package struct RunHistory: Sendable {
  package enum Ending: Hashable, Sendable {
    case ended(ExitStatus)
    case running
    /// A run whose process was killed, or whose workstation went down.
    case killed
  }

  package let runs: [PastRun]
  /// Messages about the parts of the journal that were not read.
  package let gaps: [String]
  /// Whether a run held the cluster's lock when the journal was read.
  package let isHeld: Bool

  package init(_ events: [Event], gaps: [String] = [], isHeld: Bool = false) {
    runs = PastRun.runs(in: events)
    self.gaps = gaps
    self.isHeld = isHeld
  }

  package func run(_ number: Int?) throws(ForgeError) -> PastRun {
    guard let last = runs.last else {
      throw ForgeError(
        .configuration, "no runs recorded yet", next: [.run("up")])
    }
    guard let number else { return last }
    guard runs.indices.contains(number - 1) else {
      throw ForgeError(
        .configuration, "not found", on: "run \(number)",
        observed: "the journal has runs 1 to \(runs.count)",
        next: [.run("history", to: "list them")])
    }
    return runs[number - 1]
  }

  package func ending(of run: PastRun) -> Ending {
    if let status = run.status { return .ended(status) }
    return isHeld && run.number == runs.count ? .running : .killed
  }

  package func predecessor(of run: PastRun) -> PastRun? {
    runs.prefix(max(0, run.number - 1)).last { $0.command == run.command && $0.status != nil }
  }
}

extension StateDirectory {
  /// The number of recent runs that predict a run's duration. Older ones may be another cluster's.
  private static let estimateRunCount = 10

  package func estimate(_ plan: Plan, of spec: ClusterSpec) throws(ForgeError) -> RunEstimate? {
    var reader = JournalReader(path: journalPath)
    let past = try reader.lastRuns(Self.estimateRunCount) { $0.status != nil && $0.planned > 0 }
    return RunEstimate(plan, of: spec, from: past.map(\.records))
  }

  package func lastRun() throws(ForgeError) -> PastRun? {
    var reader = JournalReader(path: journalPath)
    return try reader.lastRuns(1) { _ in true }.last
  }

  /// Reads the journal, which must have a safe owner and permissions.
  package func history() throws(ForgeError) -> RunHistory {
    var reader = JournalReader(path: journalPath)
    return try history(with: &reader)
  }

  /// Reads the journal with `reader`, which the caller can then use to follow new events.
  package func history(with reader: inout JournalReader) throws(ForgeError) -> RunHistory {
    // Check the lock first, so that a run that finishes in the meantime has written its last event
    // and is not reported as killed.
    let isHeld = isHeld
    let events = try reader.next()
    var gaps: [String] = []
    if reader.unreadable > 0 {
      gaps.append("\(reader.unreadable.of("line")) of the journal could not be read")
    }
    if reader.isTruncated {
      gaps.append(
        "only the last \(JournalReader.limit >> 20) MiB of the journal were read; runs are "
          + "numbered from there"
      )
    }
    return RunHistory(events, gaps: gaps, isHeld: isHeld)
  }

  /// Whether a run on this workstation holds the cluster's lock. It is read from `/proc/locks`,
  /// because trying to take the lock could shut out a run that is starting at the same moment.
  package var isHeld: Bool {
    var facts = stat()
    guard unsafe stat(path + "/lock", &facts) == 0,
      let locks = try? String(contentsOfFile: "/proc/locks", encoding: .utf8)
    else { return false }
    return locks.split(separator: "\n").contains { line in
      line.contains(" FLOCK ") && !line.contains("->") && line.contains(":\(facts.st_ino) ")
    }
  }
}

extension PastRun {
  /// The step records that the events imply: finished steps first, then interrupted ones.
  package var records: [StepRecord] {
    var open: [StepID: (step: PlannedStep, started: Duration)] = [:]
    var records: [StepRecord] = []
    for event in events {
      switch event.kind {
      case .stepStarted(let id, let limit, _, let after) where open[id] == nil:
        open[id] = (
          PlannedStep(.plain(id), reason: "", after: after, limit: limit), event.elapsed
        )
      case .stepFinished(let id, let outcome):
        let (step, started) =
          open.removeValue(forKey: id)
          ?? (PlannedStep(.plain(id), reason: "", limit: .zero), event.elapsed)
        records.append(
          StepRecord(step: step, outcome: outcome, started: started, ended: event.elapsed))
      default: continue
      }
    }
    let cut = open.values.sorted {
      ($0.started, $0.step.id.description) < ($1.started, $1.step.id.description)
    }
    return records
      + cut.map {
        StepRecord(step: $0.step, outcome: .stopped, started: $0.started, ended: elapsed)
      }
  }
}
