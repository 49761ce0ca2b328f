package import ForgeEngine
package import ForgeEvents
package import ForgeModel
package import ForgePlanning
import ForgeSupport
internal import FoundationEssentials
internal import Glibc

/// The runs that a cluster's journal has.
package struct RunHistory: Sendable {
  /// How a run ended.
  package enum Ending: Hashable, Sendable {
    case ended(ExitStatus)
    /// It works at this moment.
    case running
    /// Its process was killed, or the machine went down.
    case killed
  }

  /// In the order of their beginnings.
  package let runs: [PastRun]
  /// What the journal has beside them, in words: lines that could not be read, and a lost
  /// beginning.
  package let gaps: [String]
  /// Whether a run holds the cluster.
  package let isHeld: Bool

  package init(_ events: [Event], gaps: [String] = [], isHeld: Bool = false) {
    runs = PastRun.runs(in: events)
    self.gaps = gaps
    self.isHeld = isHeld
  }

  /// The run of a number, or the last one.
  ///
  /// Throws category `configuration` when there is none.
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
        advice: "list them with `dcosforge history`")
    }
    return runs[number - 1]
  }

  package func ending(of run: PastRun) -> Ending {
    if let status = run.status { return .ended(status) }
    return isHeld && run.number == runs.count ? .running : .killed
  }

  /// The run before one with the same command that came to its end, to compare it with.
  package func predecessor(of run: PastRun) -> PastRun? {
    runs.prefix(max(0, run.number - 1)).last { $0.command == run.command && $0.status != nil }
  }
}

extension RunHistory {
  /// How many of the last runs count: older ones may have been of another cluster.
  private static let counted = 10

  /// How long a plan probably takes; nil where ``RunEstimate`` cannot say.
  package func estimate(_ plan: Plan, _ limits: ParallelSpec) -> RunEstimate? {
    let past = runs.filter { $0.status != nil && $0.planned > 0 }.suffix(Self.counted)
    return RunEstimate(plan, limits, from: past.map(\.records))
  }
}

extension StateDirectory {
  /// Reads the journal.
  ///
  /// Throws category `configuration` when it cannot be trusted or read.
  package func history() throws(ForgeError) -> RunHistory {
    var reader = JournalReader(path: journalPath)
    return try history(with: &reader)
  }

  /// Reads the journal with a reader that can then read on.
  package func history(with reader: inout JournalReader) throws(ForgeError) -> RunHistory {
    // First the lock: a run that ends meanwhile has written its end.
    let isHeld = isHeld
    let events = try reader.next()
    var gaps: [String] = []
    if reader.unreadable > 0 {
      gaps.append("\(reader.unreadable.of("line")) of the journal could not be read")
    }
    if reader.isCut {
      gaps.append(
        "only the last \(JournalReader.limit >> 20) MiB of the journal were read; runs are "
          + "numbered from there"
      )
    }
    return RunHistory(events, gaps: gaps, isHeld: isHeld)
  }

  /// Whether a run of this machine holds the cluster's lock.
  ///
  /// The kernel's list says it: to try the lock would keep out a run that begins at this moment.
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
  /// How each step went that ended, as the run's own report had it, then those that were cut short.
  package var records: [StepRecord] {
    var open: [StepID: (step: PlannedStep, started: Duration)] = [:]
    var records: [StepRecord] = []
    for event in events {
      switch event.kind {
      case .stepStarted(let id, let limit, _, let after) where open[id] == nil:
        open[id] = (PlannedStep(id, reason: "", after: after, limit: limit), event.elapsed)
      case .stepFinished(let id, let outcome):
        let (step, started) =
          open.removeValue(forKey: id)
          ?? (PlannedStep(id, reason: "", limit: .zero), event.elapsed)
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
