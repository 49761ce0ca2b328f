import ForgeHealth
package import ForgeModel
import ForgePlanning

/// A ``Remedy`` as a JSON value; a field that does not apply is absent.
package struct RemedyRecord: Codable, Hashable, Sendable {
  /// `run`, `retry`, `revert`, `edit`, `external` or `fix`.
  package var action: String
  /// The external action or the known fault, as `explain` takes it.
  package var id: String?
  /// A line for a shell.
  package var command: String?
  /// What a retry adds to the command line.
  package var options: String?
  package var purpose: String?
  package var erases: String?
  /// The whole move in words.
  package var text: String

  package init(_ remedy: Remedy) {
    func present(_ text: String) -> String? { text.isEmpty ? nil : text.advised }
    text = remedy.text.advised
    switch remedy.action {
    case .run: action = "run"
    case .retry(let added):
      action = "retry"
      options = present(added)
    case .revert: action = "revert"
    case .edit: action = "edit"
    case .external(let external, _):
      action = "external"
      id = external.rawValue
    case .fix(let fault):
      action = "fix"
      id = fault
    }
    command = present(remedy.command)
    purpose = present(remedy.purpose)
    erases = present(remedy.erases)
  }

  /// The error's own moves, or else those of its known fault.
  package static func all(of error: ForgeError) -> [RemedyRecord] {
    guard error.next.isEmpty, let fault = KnownFaults.of(error) else {
      return error.next.map(RemedyRecord.init)
    }
    guard let spec = AdvisedOptions.current.cluster?(),
      let node = NodeName(error.subject).flatMap(spec.node)
    else { return fault.nextWithoutNode.map(RemedyRecord.init) }
    // Only `diagnose` looks up the node's hypervisor.
    return fault.addressed(
      to: node, domain: ClusterIdentity(spec).domainName(node.name), uri: "URI"
    )
    .next.map(RemedyRecord.init)
  }

  /// Nil for a move of a later release.
  var remedy: Remedy? {
    let command = command ?? ""
    let purpose = purpose ?? ""
    let erases = erases ?? ""
    return switch action {
    case "run": .run(String(command.trimmingPrefix("dcosforge ")), to: purpose, erasing: erases)
    case "retry": .retry(purpose, with: options ?? "", erasing: erases)
    case "revert": .revert(purpose)
    case "edit": .edit(purpose)
    case "external":
      ExternalAction(rawValue: id ?? "").map {
        .external($0, purpose, command: command, erasing: erases)
      }
    case "fix": id.map { .fix($0, purpose) }
    default: nil
    }
  }
}
