import ForgeModel
import ForgePlanning
import ForgeSupport
internal import FoundationEssentials

extension Event {
  /// The bound on durations in a journal record, in milliseconds: about 34 years.
  private static let timeLimit: Int64 = 1 << 40

  /// Parses a line of the journal, or fails if this release could not have written it.
  init?(line: some Sequence<UInt8>) {
    guard let record = try? ForeignJSON.decode(EventRecord.self, from: Data(line)),
      let elapsed = Self.duration(record.elapsedMilliseconds),
      let time = try? Date.ISO8601FormatStyle(includingFractionalSeconds: true).parse(record.time),
      let wall = Int64(exactly: (time.timeIntervalSince1970 * 1000).rounded()),
      let kind = Kind(record, elapsed)
    else { return nil }
    self.init(elapsed: elapsed, wallMilliseconds: wall, kind: kind)
  }

  fileprivate static func duration(_ milliseconds: Int64?) -> Duration? {
    milliseconds.flatMap { (0..<timeLimit).contains($0) ? .milliseconds($0) : nil }
  }
}

extension Event.Kind {
  fileprivate init?(_ record: EventRecord, _ elapsed: Duration) {
    switch record.event {
    case "run-started":
      guard let command = record.command, let cluster = record.cluster, let steps = record.steps
      else { return nil }
      self = .runStarted(command: command, cluster: cluster, steps: steps)
    case "run-finished":
      guard let status = record.exit.flatMap({ ExitStatus(rawValue: $0) }) else { return nil }
      self = .runFinished(status, elapsed: elapsed)
    case "interrupted": self = .interrupted(again: record.detail == EventRecord.atOnce)
    case "prompted":
      guard let node = record.node.flatMap({ NodeName($0) }) else { return nil }
      self = .prompted(node, detail: record.detail ?? "")
    default:
      guard let id = record.id else { return nil }
      self.init(record, of: id)
    }
  }

  private init?(_ record: EventRecord, of id: StepID) {
    switch record.event {
    case "step-started":
      guard let limit = Event.duration(record.limitMilliseconds), let attempt = record.attempt
      else { return nil }
      let after = (record.after ?? []).compactMap { StepID($0) }
      self = .stepStarted(id, limit: limit, attempt: attempt, after: after)
    case "step-progress": self = .stepProgress(id, detail: record.detail ?? "")
    case "step-retrying":
      guard let error = record.error?.error, let delay = Event.duration(record.delayMilliseconds)
      else { return nil }
      self = .stepRetrying(id, error, delay: delay)
    case "step-finished":
      guard let outcome = record.stepOutcome else { return nil }
      self = .stepFinished(id, outcome)
    case "gate-opened": self = .gateOpened(id, evidence: record.evidence ?? [])
    default: return nil
    }
  }
}

extension EventRecord {
  fileprivate var id: StepID? {
    guard let kind = step.flatMap({ StepKind(rawValue: $0) }) else { return nil }
    guard let node else { return StepID(kind, on: hypervisor ?? "") }
    return NodeName(node).map { StepID(kind, $0, on: hypervisor ?? "") }
  }

  fileprivate var stepOutcome: StepOutcome? {
    switch outcome {
    case "changed": .changed(detail ?? "")
    case "unchanged": .unchanged(detail ?? "")
    case "failed": error?.error.map { .failed($0) }
    case "skipped": because.flatMap { StepID($0) }.map { .skipped(because: $0, detail ?? "") }
    case "stopped": .stopped
    default: nil
    }
  }
}

extension EventRecord.Failure {
  fileprivate var error: ForgeError? {
    guard let category = ForgeError.Category(rawValue: category),
      let disposition = ForgeError.Disposition(rawValue: disposition)
    else { return nil }
    // Separate the suggested commands from the advice text in the journal. That text starts with
    // them only if the error itself carried them, and not if they came from the catalog of known
    // faults.
    var own = nextRemedies ?? []
    var text: String { own.map(\.text).asAlternatives }
    while !own.isEmpty, !(advice + "; ").hasPrefix(text + "; ") { own.removeLast() }
    return ForgeError(
      category, summary, on: subject, observed: observed, next: own.compactMap(\.remedy),
      note: own.isEmpty ? advice : String(advice.dropFirst(text.count + 2)),
      disposition: disposition,
      code: code.flatMap { FaultCode(rawValue: $0) })
  }
}
