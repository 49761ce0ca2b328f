/// An action that the operator can take to resolve a refusal, a problem or a known fault.
///
/// A list of remedies contains alternatives, with the least harmful first. After applying a remedy,
/// the operator repeats the command that advised it.
package struct Remedy: Hashable, Sendable {
  package enum Action: Hashable, Sendable {
    /// The operator runs dcosforge with these arguments.
    ///
    /// They exclude the options that select the cluster, such as `-c`.
    case run(String)
    /// The operator repeats the same command with these options added.
    case retry(options: String)
    /// The operator undoes an edit of the cluster file, or of a file that it refers to.
    case revert
    /// The operator makes a new edit to the cluster file, or to a file that it refers to.
    case edit
    /// The operator acts outside dcosforge.
    ///
    /// `command` is a shell command that performs the action, or is empty if no single command
    /// does.
    case external(ExternalAction, command: String)
    /// The operator applies the manual fix of the known fault with this ID.
    case fix(String)
  }

  package var action: Action
  /// The purpose is an imperative clause that says what the remedy does.
  ///
  /// It may be empty if the remedy is a command.
  package var purpose: String
  /// This describes the data that the remedy destroys, and is empty if it destroys none.
  package var erases = ""

  package static func run(_ command: String, to purpose: String = "", erasing: String = "")
    -> Remedy
  {
    Remedy(action: .run(command), purpose: purpose, erases: erasing)
  }

  package static func retry(
    _ purpose: String = "run the command again", with options: String = "", erasing: String = ""
  ) -> Remedy {
    Remedy(action: .retry(options: options), purpose: purpose, erases: erasing)
  }

  package static func revert(_ purpose: String = "revert the change") -> Remedy {
    Remedy(action: .revert, purpose: purpose)
  }

  package static func edit(_ purpose: String) -> Remedy { Remedy(action: .edit, purpose: purpose) }

  package static func external(
    _ action: ExternalAction, _ purpose: String, command: String = "", erasing: String = ""
  ) -> Remedy {
    Remedy(action: .external(action, command: command), purpose: purpose, erases: erasing)
  }

  package static func fix(_ fault: String, _ purpose: String) -> Remedy {
    Remedy(action: .fix(fault), purpose: purpose)
  }

  /// This is the shell command to type, and is empty if the remedy is not a command.
  package var command: String {
    switch action {
    case .run(let line): "dcosforge \(line)"
    case .external(_, let command): command
    case .retry, .revert, .edit, .fix: ""
    }
  }

  package var text: String {
    var text = purpose
    if case .retry(let options) = action, !options.isEmpty { text += " with \(options)" }
    if !command.isEmpty { text = text.isEmpty ? "run `\(command)`" : "\(text): \(command)" }
    return erases.isEmpty ? text : "\(text) (erases \(erases))"
  }
}

extension [Remedy] {
  package var text: String { map(\.text).joined(separator: "; or ") }

  /// This puts the remedies that erase nothing first, and otherwise preserves their order.
  var harmlessFirst: [Remedy] { filter(\.erases.isEmpty) + filter { !$0.erases.isEmpty } }
}

/// An action that the operator must take outside dcosforge.
///
/// The raw values are stable IDs.
package enum ExternalAction: String, CaseIterable, Sendable {
  case startHypervisor = "start-hypervisor"
  case configureHost = "configure-host"
  case freeMemory = "free-memory"
  case freeSpace = "free-space"
  case mountPool = "mount-pool"
  case startPool = "start-pool"
  case restoreVolume = "restore-volume"
  case mergeOverlay = "merge-overlay"
  case removeCopy = "remove-copy"
  case detachDevice = "detach-device"
  case stopDomain = "stop-domain"
  case undefineDomain = "undefine-domain"
  /// The operator must move a conflicting domain, network, pool or file that does not belong to the
  /// cluster.
  case moveForeignObject = "move-foreign-object"
  case changeArguments = "change-arguments"
  case useOtherTool = "use-other-tool"
  case provideFile = "provide-file"
  case fixNode = "fix-node"
  case reimageMachine = "reimage-machine"
}
