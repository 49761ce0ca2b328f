/// An error that says what failed, on which object, what was observed, and what to do next. Errors
/// in the operator's input are ``Finding`` values instead, because they have source positions and
/// are reported together.
package struct ForgeError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The category of an error determines the exit code.
  package enum Category: String, Sendable, CaseIterable {
    /// dcosforge itself has a bug.
    case internalFault = "internal"
    /// The cluster file or the command line is invalid.
    case configuration
    /// libvirt or the hypervisor host failed.
    case hypervisor
    /// A node does not respond.
    case unreachable
    /// A step failed on a node that is reachable.
    case step
    /// A wait, such as for a quorum or for healthy nodes, timed out.
    case timeout
    /// dcosforge refuses to proceed, for example because of an unmanaged resource, a missing
    /// confirmation or quorum loss.
    case refused
    /// Another run holds the cluster's lock.
    case locked
    /// The operator stopped the run.
    case interrupted
  }

  /// Describes whether trying again can succeed.
  package enum Disposition: String, Sendable {
    /// Repeating the same operation may succeed.
    case retry
    /// The cluster differs from what the plan assumed, so a new plan may succeed.
    case replan
    /// The operation can succeed once the operator has fixed the cause.
    case afterFix
    /// The operation can never succeed.
    case final
  }

  package var category: Category
  package var disposition: Disposition
  /// The summary says what failed, in one clause without a final period.
  package var summary: String
  /// The subject names the affected node, libvirt object or file, and is empty if the summary
  /// already does.
  package var subject: String
  /// This is the last thing observed, such as an error message, a value or the end of a command's
  /// output.
  package var observed: String
  /// These remedies are alternatives, with the harmless ones first. Every refusal has at least one.
  package var next: [Remedy] {
    didSet { next = next.harmlessFirst }
  }
  /// An explanation that follows the remedies.
  package var note: String
  /// The libvirt URI of the hypervisor that failed, or nil if none did.
  package var hypervisorURI: String?
  /// The code identifies the error for program logic or the catalog of known faults, and is nil if
  /// neither needs to recognize it.
  package var code: FaultCode?
  /// This lists the individual failures if a check found several at once. The `observed` text
  /// mentions them too.
  package var findings: [Finding] = []

  package struct Finding: Hashable, Sendable {
    package var check: String
    package var detail: String
    /// This text says how to fix the failure, and is empty if no fix is known.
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

  /// The remedies and the note, as text.
  package var advice: String {
    [next.possible.text, note].filter { !$0.isEmpty }.joined(separator: "; ")
  }

  /// The description is one line of the form `SUBJECT: SUMMARY: OBSERVED`, without any empty parts.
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
  /// The command succeeded, the cluster is healthy, or the plan has no changes.
  case success = 0
  /// dcosforge itself has a bug.
  case internalFault = 1
  /// `plan` found pending changes.
  case changes = 2
  /// The cluster file or the command line is invalid.
  case configuration = 3
  case hypervisor = 4
  /// A node does not respond.
  case unreachable = 5
  case step = 6
  /// A wait, such as for a quorum or for healthy nodes, timed out.
  case timeout = 7
  case refused = 8
  /// Another run holds the cluster's lock.
  case locked = 9
  /// `status` found the cluster degraded.
  case degraded = 10
  /// `status` found the cluster down.
  case down = 11
  /// `status` could not determine the cluster's health.
  case unknown = 12
  /// The operator interrupted the command.
  case interrupted = 130
}

extension ExitStatus {
  /// This is true if a run with this exit status may have failed because of a problem in the
  /// cluster, so that a diagnostic bundle is worth collecting.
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
  /// This error is thrown when the operator interrupts a run.
  package static let stopped = ForgeError(
    .interrupted, "stopped by the operator", next: [.retry("run the command again")],
    disposition: .final)

  /// This is a copy of the error with the category `refused`, for use when the error was detected
  /// before any change was attempted.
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
