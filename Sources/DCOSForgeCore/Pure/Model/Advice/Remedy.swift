/// A way to resolve a refusal, a problem or a known fault, after which the operator repeats the
/// command that advised it. A list of remedies holds alternatives, the least harmful first.
package struct Remedy: Hashable, Sendable {
  package enum Action: Hashable, Sendable {
    /// A run of dcosforge.
    case run
    /// A repetition of the same command, with these options added.
    case retry(options: ArgumentList)
    /// The reversal of an edit of the cluster file, or of a file that it refers to.
    case revert
    /// A new edit of the cluster file, or of a file that it refers to.
    case edit
    case external(ExternalAction)
    /// The manual fix of the known fault with this ID.
    case fix(String)
  }

  package var action: Action
  /// An imperative clause that says what the remedy does. It may be empty for a command.
  package var purpose: String
  /// The data that the remedy destroys, or an empty string.
  package var erases = ""

  package var command: AdvisedCommand?

  /// Returns a remedy that runs dcosforge. Options such as `-c` are added when it is printed.
  package static func run(_ arguments: ArgumentList, to purpose: String = "", erasing: String = "")
    -> Remedy
  {
    .run(.dcosforge(arguments), to: purpose, erasing: erasing)
  }

  package static func run(_ command: AdvisedCommand, to purpose: String = "", erasing: String = "")
    -> Remedy
  {
    Remedy(action: .run, purpose: purpose, erases: erasing, command: command)
  }

  package static func retry(
    _ purpose: String = "run the command again", with options: ArgumentList = [],
    erasing: String = ""
  ) -> Remedy {
    Remedy(action: .retry(options: options), purpose: purpose, erases: erasing)
  }

  package static func revert(_ purpose: String = "revert the change") -> Remedy {
    Remedy(action: .revert, purpose: purpose)
  }

  package static func edit(_ purpose: String) -> Remedy { Remedy(action: .edit, purpose: purpose) }

  package static func external(
    _ action: ExternalAction, _ purpose: String, command: AdvisedCommand? = nil,
    erasing: String = ""
  ) -> Remedy {
    Remedy(action: .external(action), purpose: purpose, erases: erasing, command: command)
  }

  package static func fix(_ fault: String, _ purpose: String, command: AdvisedCommand? = nil)
    -> Remedy
  {
    Remedy(action: .fix(fault), purpose: purpose, command: command)
  }

  package var options: String {
    if case .retry(let options) = action { AdvisedCommand.local(options).description } else { "" }
  }

  package var text: String {
    var text = options.isEmpty ? purpose : "\(purpose) with \(options)"
    if let command { text = text.isEmpty ? "run \(command: command)" : "\(text): \(command)" }
    return erases.isEmpty ? text : "\(text) (erases \(erases))"
  }
}

extension [Remedy] {
  package var text: String { map(\.text).asAlternatives }

  var harmlessFirst: [Remedy] {
    let all = filter { !$0.purpose.isEmpty || $0.command != nil }
    return all.filter(\.erases.isEmpty) + all.filter { !$0.erases.isEmpty }
  }
}

extension [String] {
  package var asAlternatives: String { joined(separator: "; or ") }
}

/// An action that the operator must take outside dcosforge. The raw values are stable IDs.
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
  /// Moving aside a conflicting domain, network, pool or file that is not the cluster's.
  case moveForeignObject = "move-foreign-object"
  case changeArguments = "change-arguments"
  case useOtherTool = "use-other-tool"
  case provideFile = "provide-file"
  case fixNode = "fix-node"
  case reimageMachine = "reimage-machine"
}
