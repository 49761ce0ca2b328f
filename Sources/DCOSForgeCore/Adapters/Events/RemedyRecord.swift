import ForgeHealth
package import ForgeModel
import ForgePlanning

/// Encodes a ``Remedy`` as JSON.
///
/// Fields that do not apply to the remedy are omitted.
package struct RemedyRecord: Codable, Hashable, Sendable {
  /// This is the kind of remedy that is suggested to the operator: `run`, `retry`, `revert`,
  /// `edit`, `external` or `fix`.
  package var action: String
  /// This ID identifies an action outside dcosforge or an entry in the catalog of known faults, and
  /// can be passed to `dcosforge explain`.
  package var id: String?
  /// This is a shell command line that carries out the remedy.
  package var command: String?
  /// For a `retry` remedy, these options must be added to the command line.
  package var options: String?
  package var purpose: String?
  package var erases: String?
  /// Describes the whole remedy in human-readable form.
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

  /// Returns the error's own remedies.
  ///
  /// If it has none, returns those of the matching entry in the catalog of known faults.
  package static func all(of error: ForgeError) -> [RemedyRecord] {
    guard error.next.isEmpty, let fault = KnownFaults.of(error) else {
      return error.next.map(RemedyRecord.init)
    }
    guard let spec = AdvisedOptions.current.cluster?(),
      let node = NodeName(error.subject).flatMap(spec.node)
    else { return fault.nextWithoutNode.map(RemedyRecord.init) }
    // The libvirt URI in the suggested commands is a placeholder, because only `diagnose` looks up
    // the node's hypervisor.
    return fault.addressed(
      to: node, domain: ClusterIdentity(spec).domainName(node.name), uri: "URI"
    )
    .next.map(RemedyRecord.init)
  }

  /// Decodes the remedy.
  ///
  /// Returns nil for an unknown action, which a later release may have written.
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
