import ForgeHealth
package import ForgeModel
import ForgePlanning

/// A ``Remedy`` as JSON, without the fields that do not apply to it.
package struct RemedyRecord: Codable, Hashable, Sendable {
  /// The kind of remedy: `run`, `retry`, `revert`, `edit`, `external` or `fix`.
  package var action: String
  /// For `external` or `fix`, the ID of the action or known fault that `dcosforge explain` takes.
  package var id: String?
  /// A shell command line that carries out the remedy.
  package var command: String?
  /// The same command as data, without the options that select the cluster.
  package var invocation: AdvisedCommand?
  /// The options that a `retry` remedy adds to the command line.
  package var options: String?
  package var purpose: String?
  package var erases: String?
  package var text: String

  package init(_ remedy: Remedy) {
    func present(_ text: String) -> String? { text.isEmpty ? nil : text }
    (action, id) =
      switch remedy.action {
      case .run: ("run", nil)
      case .retry: ("retry", nil)
      case .revert: ("revert", nil)
      case .edit: ("edit", nil)
      case .external(let external): ("external", external.rawValue)
      case .fix(let fault): ("fix", fault)
      }
    command = remedy.command?.description
    invocation = remedy.command
    options = present(remedy.options)
    purpose = present(remedy.purpose)
    erases = present(remedy.erases)
    text = remedy.text
  }

  /// Returns the error's own remedies, then those of its known fault. The known fault's remedies
  /// are omitted if the error is a refusal or advises a dcosforge command other than `logs`,
  /// because the error's own advice is then better.
  package static func all(of error: ForgeError) -> [RemedyRecord] {
    let knowsBetter = error.next.contains {
      ![nil, "logs"].contains($0.command?.subcommand) || error.category == .refused
    }
    guard !knowsBetter, let fault = KnownFaults.of(error) else {
      return error.next.possible.map(RemedyRecord.init)
    }
    var known = fault.nextWithoutNode
    if let spec = AdvisedOptions.current.cluster?(),
      let node = NodeName(error.subject).flatMap(spec.node)
    {
      let domain = ClusterIdentity(spec).domainName(node.name)
      known = fault.addressed(to: node, domain: domain, uri: spec.uri(of: node.hypervisor)).next
    }
    known.removeAll { remedy in
      error.next.contains {
        $0.action == remedy.action && (remedy.action != .run || $0.command == remedy.command)
      }
    }
    return (error.next + known).possible.map(RemedyRecord.init)
  }

  /// The decoded remedy, or nil for an unknown action, which a later release may have written.
  var remedy: Remedy? {
    let command = invocation ?? command.map(AdvisedCommand.recorded)
    let purpose = purpose ?? ""
    let erases = erases ?? ""
    let options = (options ?? "").split(separator: " ").map(String.init)
    return switch action {
    case "run": command.map { .run($0, to: purpose, erasing: erases) }
    case "retry": .retry(purpose, with: [options], erasing: erases)
    case "revert": .revert(purpose)
    case "edit": .edit(purpose)
    case "external":
      ExternalAction(rawValue: id ?? "").map {
        .external($0, purpose, command: command, erasing: erases)
      }
    case "fix": id.map { .fix($0, purpose, command: command) }
    default: nil
    }
  }
}
