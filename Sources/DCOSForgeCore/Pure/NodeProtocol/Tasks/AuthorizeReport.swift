package import ForgeModel

extension NodeScript {
  static func authorize(_ key: String, _ account: String, _ claim: String?) -> NodeScript {
    NodeScript(
      [
        ("key", .text(key)), ("account", .text(account)), ("claim", .text(claim ?? "")),
        ("claim_file", .text(AuthorizeReport.claimPath)),
      ], files: [PackageResources.dcos_sh, PackageResources.authorize_sh])
  }
}

/// What ``NodeTask/authorize(key:account:claim:)`` did.
package struct AuthorizeReport: Hashable, Sendable {
  /// What the script prints (`authorized`): `added`, `present` or `claimed`.
  private struct Record: Codable, Hashable {
    static let kind = "authorized"

    var state: String
    var other: String?
  }

  /// Where an existing machine says which node of which cluster it is.
  package static let claimPath = "/var/lib/dcosforge/claim"

  /// Whether the key is new to the account.
  package var isNew: Bool
  /// What the machine says that it is, when that is another node; nothing was changed then.
  package var other: String?

  /// Reads the output; throws category `step` when the script failed or was torn.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "authorizing the user key"
    let name = node.description
    let record: Record = try NodeReport(result, of: action, on: name)
      .record(Record.kind, of: action, on: name)
    isNew = record.state == "added"
    other = record.state == "claimed" ? record.other ?? "" : nil
  }

  /// The output of a script that let a key in.
  package static func text(isNew: Bool) -> String {
    NodeReport.line(Record.kind, Record(state: isNew ? "added" : "present")) + NodeReport.end
  }

  /// The output of a script that found the machine in another cluster.
  package static func text(claimedBy other: String) -> String {
    NodeReport.line(Record.kind, Record(state: "claimed", other: other)) + NodeReport.end
  }
}
