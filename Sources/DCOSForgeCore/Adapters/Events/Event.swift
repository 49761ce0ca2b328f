import ForgeHealth
package import ForgeModel
package import ForgePlanning
import ForgeSupport
internal import FoundationEssentials

/// Describes something that happened during a run. A single stream of events feeds the terminal's
/// progress display, the plain text output, the JSON output and the journal.
package struct Event: Hashable, Sendable {
  /// This is the time from the start of the run to the event.
  package var elapsed: Duration
  /// This is the time of the event, in milliseconds since 1970-01-01 00:00 UTC.
  package var wallMilliseconds: Int64
  package var kind: Kind
  /// For a finished step, this is the total of the polling pauses that directly preceded a
  /// successful check. It is an upper bound on how long the step kept waiting after its conditions
  /// were met.
  package var idle = Duration.zero

  package init(elapsed: Duration, wallMilliseconds: Int64, kind: Kind) {
    self.elapsed = elapsed
    self.wallMilliseconds = wallMilliseconds
    self.kind = kind
  }

  package enum Kind: Hashable, Sendable {
    /// A run started. `steps` is the number of planned steps.
    case runStarted(command: String, cluster: String, steps: Int)
    /// A step started an attempt. `limit` is the step's timeout. On the first attempt, `after`
    /// lists the steps that it waited for.
    case stepStarted(StepID, limit: Duration, attempt: Int, after: [StepID] = [])
    /// A step reports what it is doing or waiting for. `detail` is its latest observation, and
    /// `code` identifies the problem that the observation shows, if any.
    case stepProgress(StepID, detail: String, code: FaultCode? = nil)
    /// A step failed and will be retried after `delay`.
    case stepRetrying(StepID, ForgeError, delay: Duration)
    case stepFinished(StepID, StepOutcome)
    /// The condition that a waiting step (a gate) polls for was met. `evidence` lists the
    /// observations that show this.
    case gateOpened(StepID, evidence: [String])
    /// The operator interrupted the run. `again` is true for a second interrupt, which cancels the
    /// running steps.
    case interrupted(again: Bool)
    /// The run finished, and the command will exit with this status.
    case runFinished(ExitStatus, elapsed: Duration)
  }
}

/// Encodes an event as a flat JSON object. Each record is one line of the journal or of `--output
/// json`.
package struct EventRecord: Codable, Hashable, Sendable {
  /// This is the version of the JSON format of the journal's records.
  package var schema = 1
  /// The time is in ISO 8601 format, in UTC, with milliseconds.
  package var time: String
  /// This is the time from the start of the run to the event.
  package var elapsedMilliseconds: Int64
  /// The event type is one of `run-started`, `step-started`, `step-progress`, `step-retrying`,
  /// `step-finished`, `gate-opened`, `interrupted` and `run-finished`, or outside the journal
  /// `command-failed`.
  package var event: String
  package var command: String?
  package var cluster: String?
  /// A `run-started` record contains the number of planned steps.
  package var steps: Int?
  /// This is the raw value of the step's `StepKind`.
  package var step: String?
  /// This is the name of the step's node, or nil for a step that applies to the whole cluster.
  package var node: String?
  /// This is the name of the step's hypervisor, and is set only if the cluster has several
  /// hypervisors.
  package var hypervisor: String?
  /// This is the number of the step's attempt, starting at 1.
  package var attempt: Int?
  /// This is the step's timeout.
  package var limitMilliseconds: Int64?
  /// Lists the steps that this step waited for before it started.
  package var after: [String]?
  /// This is how the step ended: `changed`, `unchanged`, `failed`, `skipped` or `stopped`.
  package var outcome: String?
  /// Describes what the step did, observed or is waiting for.
  package var detail: String?
  /// For a skipped step, this names the step that caused the skip.
  package var because: String?
  /// For `gate-opened`, this lists the observations that satisfied the condition that the step
  /// waited for.
  package var evidence: [String]?
  package var error: Failure?
  /// For `step-retrying`, this is the delay before the next attempt.
  package var delayMilliseconds: Int64?
  /// This is an upper bound on how long the step kept waiting after its condition was met.
  package var idleMilliseconds: Int64?
  /// For `run-finished`, this is the exit code of the run.
  package var exit: Int32?

  /// Encodes a ``ForgeError`` in a journal record.
  package struct Failure: Codable, Hashable, Sendable {
    package var category: String
    /// This says whether a retry can succeed: `retry`, `replan`, `afterFix` or `final`.
    package var disposition: String
    package var summary: String
    /// Names the node, file or other object that the failed operation acted on.
    package var subject: String
    /// Describes the last observation before the failure.
    package var observed: String
    package var advice: String
    /// This is the raw value of the error's ``FaultCode``, or nil if the error has none.
    package var code: String?
    /// This is the ID of the entry in the catalog of known faults that matches the error, or nil if
    /// none does. It can be passed to `dcosforge explain`.
    package var knownFault: String?
    /// Lists the actions that the operator can take to resolve the error. This is nil in journals
    /// that earlier releases wrote.
    package var nextRemedies: [RemedyRecord]?

    enum CodingKeys: String, CodingKey {
      case category, disposition, summary, subject, observed, advice, code
      case knownFault = "known_fault"
      case nextRemedies = "next_moves"
    }

    package init(_ error: ForgeError) {
      category = error.category.rawValue
      disposition = error.disposition.rawValue
      summary = error.summary
      subject = error.subject
      observed = error.observed
      advice = error.advice
      code = error.code?.rawValue
      knownFault = KnownFaults.of(error)?.id
      nextRemedies = RemedyRecord.all(of: error)
    }
  }

  enum CodingKeys: String, CodingKey {
    case schema, time
    case elapsedMilliseconds = "elapsed_ms"
    case event, command, cluster, steps, step, node, hypervisor, attempt
    case limitMilliseconds = "limit_ms"
    case after, outcome, detail, because, evidence, error
    case delayMilliseconds = "delay_ms"
    case idleMilliseconds = "idle_ms"
    case exit
  }

  package init(_ event: Event) {
    time = Self.iso(event.wallMilliseconds)
    elapsedMilliseconds = event.elapsed.wholeMilliseconds
    switch event.kind {
    case .runStarted(let command, let cluster, let steps):
      self.event = "run-started"
      self.command = command
      self.cluster = cluster
      self.steps = steps
    case .stepStarted(let id, let limit, let attempt, let after):
      self.event = "step-started"
      limitMilliseconds = limit.wholeMilliseconds
      self.attempt = attempt
      self.after = after.isEmpty ? nil : after.map(\.description)
      name(id)
    case .stepProgress(let id, let detail, _):
      self.event = "step-progress"
      self.detail = detail
      name(id)
    case .stepRetrying(let id, let error, let delay):
      self.event = "step-retrying"
      self.error = Failure(error)
      delayMilliseconds = delay.wholeMilliseconds
      name(id)
    case .stepFinished(let id, let outcome):
      self.event = "step-finished"
      idleMilliseconds = event.idle > .zero ? event.idle.wholeMilliseconds : nil
      name(id)
      set(outcome)
    case .gateOpened(let id, let evidence):
      self.event = "gate-opened"
      self.evidence = evidence
      name(id)
    case .interrupted(let again):
      self.event = "interrupted"
      detail = again ? Self.atOnce : "after the running steps"
    case .runFinished(let status, _):
      self.event = "run-finished"
      exit = status.rawValue
    }
  }

  /// Creates the last line of a command that ends in an error, at a time in Unix milliseconds.
  package init(ending error: ForgeError, _ status: ExitStatus, at milliseconds: Int64) {
    time = Self.iso(milliseconds)
    elapsedMilliseconds = 0
    event = "command-failed"
    self.error = Failure(error)
    exit = status.rawValue
  }

  /// The `detail` of an `interrupted` record when the interrupt cancels the running steps.
  static let atOnce = "at once"

  private mutating func name(_ id: StepID) {
    step = id.kind.rawValue
    node = id.node?.description
    hypervisor = id.hypervisor
  }

  private mutating func set(_ outcome: StepOutcome) {
    switch outcome {
    case .changed(let detail):
      self.outcome = "changed"
      self.detail = detail
    case .unchanged(let detail):
      self.outcome = "unchanged"
      self.detail = detail
    case .failed(let error):
      self.outcome = "failed"
      self.error = Failure(error)
    case .skipped(let because, let detail):
      self.outcome = "skipped"
      self.because = because.description
      self.detail = detail
    case .stopped:
      self.outcome = "stopped"
    }
  }

  /// Returns the record as a single line of JSON, without a trailing newline.
  package var json: String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    let data = try? encoder.encode(self)
    return data.map { String(decoding: $0, as: UTF8.self) } ?? "{}"
  }

  package static func iso(_ milliseconds: Int64) -> String {
    let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
    // Add half a millisecond, because the format style truncates, and a Double often stores a
    // multiple of 0.001 as slightly less than its exact value.
    return Date(timeIntervalSince1970: (Double(milliseconds) + 0.5) / 1000).formatted(style)
  }
}
