/// An error that says what failed, what was observed, and what to do next. Errors in input are
/// ``Finding`` values instead, because they have source positions and are reported together.
package struct ForgeError: Error, Hashable, Sendable, CustomStringConvertible {
  /// A kind of error, which determines the exit code.
  package enum Category: String, Sendable, CaseIterable {
    /// A bug in dcosforge.
    case internalFault = "internal"
    /// An invalid cluster file or command line.
    case configuration
    /// A failure of libvirt or the hypervisor host.
    case hypervisor
    case unreachable
    /// A failed step on a node that is reachable.
    case step
    case timeout
    case refused
    /// A conflict with another run that holds the cluster's lock.
    case locked
    case interrupted
  }

  /// The condition under which another attempt may succeed, if there is one.
  package enum Disposition: String, Sendable {
    case retry
    /// A cluster that differs from what the plan assumed, so that a new plan may succeed.
    case replan
    /// A failure that lasts until the operator fixes the cause.
    case afterFix
    case final
  }

  package var category: Category
  package var disposition: Disposition
  /// One clause, without a final period, that says what failed.
  package var summary: String
  /// The affected node, libvirt object or file, or an empty string if the summary names it.
  package var subject: String
  /// The last thing observed, such as an error message or the end of a command's output.
  package var observed: String
  /// The alternative remedies, with the harmless ones first. Every refusal has at least one.
  package var next: [Remedy] {
    didSet { next = next.harmlessFirst }
  }
  /// An explanation that follows the remedies.
  package var note: String
  package var hypervisorURI: String?
  /// The failure's stable ID, if the program reacts to this failure or it is a known fault.
  package var code: FaultCode?
  /// The individual failures, if a check found several. `observed` mentions them too.
  package var findings: [Finding] = []

  package struct Finding: Hashable, Sendable {
    package var check: String
    package var detail: String
    /// Advice on fixing the failure, which is empty if no fix is known.
    package var fix: String

    package init(check: String, detail: String, fix: String) {
      self.check = check
      self.detail = detail
      self.fix = fix
    }
  }

  package init(
    _ category: Category, _ summary: String, on subject: String = "", observed: String = "",
    next: [Remedy] = [], note: String = "", disposition: Disposition = .afterFix,
    code: FaultCode? = nil
  ) {
    self.category = category
    self.disposition = disposition
    self.summary = summary
    self.subject = subject
    self.observed = observed
    self.next = next.harmlessFirst
    self.note = note
    self.code = code
  }

  package var advice: String {
    [next.possible.text, note].filter { !$0.isEmpty }.joined(separator: "; ")
  }

  package var description: String {
    let head = subject.isEmpty ? summary : "\(subject): \(summary)"
    return observed.isEmpty ? head : "\(head): \(observed)"
  }

  /// Returns a copy with a clause appended to the first line of the note. Any further lines of the
  /// note are meant to be pasted, and stay at the end.
  package func addingAdvice(_ more: String) -> ForgeError {
    var error = self
    let clauses = String(note.prefix { $0 != "\n" })
    error.note = [clauses, more].filter { !$0.isEmpty }.joined(separator: "; ")
    error.note.append(contentsOf: note.dropFirst(clauses.count))
    return error
  }
}

package enum ExitStatus: Int32, Sendable, CaseIterable {
  /// A successful command, a healthy cluster, or a plan without changes.
  case success = 0
  case internalFault = 1
  /// Pending changes that `plan` found.
  case changes = 2
  case configuration = 3
  case hypervisor = 4
  case unreachable = 5
  case step = 6
  case timeout = 7
  case refused = 8
  case locked = 9
  case degraded = 10
  case down = 11
  case unknown = 12
  case interrupted = 130
}

extension ExitStatus {
  /// Whether the cause may lie in the cluster, so that a diagnostic bundle is worth collecting.
  package var shouldCollectEvidence: Bool {
    switch self {
    case .internalFault, .hypervisor, .unreachable, .step, .timeout: true
    case .success, .changes, .configuration, .refused, .locked, .degraded, .down, .unknown,
      .interrupted:
      false
    }
  }
}

extension ForgeError {
  package static let stopped = ForgeError(
    .interrupted, "stopped by the operator", next: [.retry("run the command again")],
    disposition: .final)

  /// The error as a refusal, for one that was detected before any change was attempted.
  package var asRefusal: ForgeError {
    var refusal = self
    refusal.category = .refused
    return refusal
  }

  package var exitStatus: ExitStatus {
    switch category {
    case .internalFault: .internalFault
    case .configuration: .configuration
    case .hypervisor: .hypervisor
    case .unreachable: .unreachable
    case .step: .step
    case .timeout: .timeout
    case .refused: .refused
    case .locked: .locked
    case .interrupted: .interrupted
    }
  }
}
