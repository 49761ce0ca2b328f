/// What the operator can do next about a refusal, a problem or a known fault.
///
/// A list of moves holds alternatives, the least harmful first. After a move, the operator repeats
/// the command that advised it.
package struct Remedy: Hashable, Sendable {
  package enum Action: Hashable, Sendable {
    /// A dcosforge command line, without the program and the options that select the cluster.
    case run(String)
    /// The same command again, with these options added.
    case retry(options: String)
    /// Undoes an edit of the cluster file or of a file that it names.
    case revert
    /// Any other edit of those files.
    case edit
    /// `command` does it in a shell; empty if no single command does.
    case external(ExternalAction, command: String)
    /// The manual fix of the known fault with this ID.
    case fix(String)
  }

  package var action: Action
  /// An imperative clause that says what the move does; may be empty for a command.
  package var purpose: String
  /// The data that it destroys; empty if none.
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

  /// What to type in a shell; empty if the move is not a command.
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

  /// The moves that erase nothing, then the others, each in their order.
  var harmlessFirst: [Remedy] { filter(\.erases.isEmpty) + filter { !$0.erases.isEmpty } }
}

/// What only the operator can do; the raw values are stable IDs.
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
  /// A domain, network, pool or file that is not the cluster's is in the way.
  case moveForeignObject = "move-foreign-object"
  case changeArguments = "change-arguments"
  case useOtherTool = "use-other-tool"
  case provideFile = "provide-file"
  case fixNode = "fix-node"
  case reimageMachine = "reimage-machine"
}
