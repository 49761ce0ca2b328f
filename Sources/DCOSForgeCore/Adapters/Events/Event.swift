import ForgeHealth
package import ForgeModel
package import ForgePlanning
import ForgeSupport
internal import FoundationEssentials

/// Something that happened during a run, as shown on the terminal and recorded in the journal.
package struct Event: Hashable, Sendable {
  /// The time since the start of the run.
  package var elapsed: Duration
  /// The time of the event, in Unix milliseconds.
  package var wallMilliseconds: Int64
  package var kind: Kind
  /// For a finished step, the total of the polling pauses that directly preceded a successful
  /// check. It is an upper bound on how long the step kept waiting after its conditions were met.
  package var idle = Duration.zero

  package init(elapsed: Duration, wallMilliseconds: Int64, kind: Kind) {
    self.elapsed = elapsed
    self.wallMilliseconds = wallMilliseconds
    self.kind = kind
  }

  package enum Kind: Hashable, Sendable {
    /// The start of a run, with the number of planned steps.
    case runStarted(command: String, cluster: String, steps: Int)
    /// The start of an attempt, with its timeout and, for the first, the steps that it waited for.
    case stepStarted(StepID, limit: Duration, attempt: Int, after: [StepID] = [])
    /// A step's latest observation, with the code of any problem that it shows.
    case stepProgress(StepID, detail: String, code: FaultCode? = nil)
    case stepRetrying(StepID, ForgeError, delay: Duration)
    case stepFinished(StepID, StepOutcome)
    /// The end of a step's wait for a condition, with the observations that show it was met.
    case gateOpened(StepID, evidence: [String])
    /// A prompt that ended, or failed to end, one of DC/OS's start-up waits on the node.
    case prompted(NodeName, detail: String)
    /// An interrupt. `again` marks the second one, which cancels the running steps.
    case interrupted(again: Bool)
    case runFinished(ExitStatus, elapsed: Duration)
  }
}

/// An event as a flat JSON object: one line of the journal or of `--output json`.
package struct EventRecord: Codable, Hashable, Sendable {
  package var schema = 1
  /// The time in ISO 8601 format, in UTC, with milliseconds.
  package var time: String
  package var elapsedMilliseconds: Int64
  /// The type: `run-started`, `step-started`, `step-progress`, `step-retrying`, `step-finished`,
  /// `gate-opened`, `prompted`, `interrupted`, `run-finished`, or outside the journal
  /// `command-failed`.
  package var event: String
  package var command: String?
  package var cluster: String?
  /// The number of planned steps.
  package var steps: Int?
  /// The raw value of the step's `StepKind`.
  package var step: String?
  /// The step's node, or nil for a step that applies to the whole cluster.
  package var node: String?
  /// The step's hypervisor, if the cluster has several.
  package var hypervisor: String?
  /// The number of the attempt, starting at 1.
  package var attempt: Int?
  package var limitMilliseconds: Int64?
  /// The steps that this step waited for.
  package var after: [String]?
  /// The step's result: `changed`, `unchanged`, `failed`, `skipped` or `stopped`.
  package var outcome: String?
  /// A description of what the step did, observed or is waiting for.
  package var detail: String?
  /// The step that caused this step to be skipped.
  package var because: String?
  /// The observations that satisfied the condition that the step waited for.
  package var evidence: [String]?
  package var error: Failure?
  package var delayMilliseconds: Int64?
  /// An upper bound on how long the step kept waiting after its condition was met.
  package var idleMilliseconds: Int64?
  package var exit: Int32?

  /// A ``ForgeError`` in a journal record.
  package struct Failure: Codable, Hashable, Sendable {
    package var category: String
    /// Whether a retry can succeed: `retry`, `replan`, `afterFix` or `final`.
    package var disposition: String
    package var summary: String
    /// The node, file or other object that the failed operation acted on.
    package var subject: String
    /// The last observation before the failure.
    package var observed: String
    package var advice: String
    package var code: String?
    /// The ID of the matching known fault, for `dcosforge explain`.
    package var knownFault: String?
    /// The remedies, or nil in journals that earlier releases wrote.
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
    case .prompted(let node, let detail):
      self.event = "prompted"
      self.node = node.description
      self.detail = detail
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

  package var json: String { (try? lineJSON()) ?? "{}" }

  package static func iso(_ milliseconds: Int64) -> String {
    let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
    // Add half a millisecond, because the format style truncates, and a Double often stores a
    // multiple of 0.001 as slightly less than its exact value.
    return Date(timeIntervalSince1970: (Double(milliseconds) + 0.5) / 1000).formatted(style)
  }
}
