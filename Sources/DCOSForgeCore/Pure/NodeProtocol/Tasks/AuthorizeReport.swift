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

/// The result of authorizing an SSH key for an account on a node.
package struct AuthorizeReport: Hashable, Sendable {
  /// The result that a node prints after it was asked to authorize an SSH key. Its state is
  /// `added`, `present` or `claimed`.
  private struct Record: Codable, Hashable {
    static let kind = "authorized"

    var state: String
    var other: String?
  }

  /// On a machine that dcosforge did not create, this file records which cluster and node the
  /// machine belongs to.
  package static let claimPath = "/var/lib/dcosforge/claim"

  /// This is true if the account did not already authorize the key.
  package var isNew: Bool
  /// This names the cluster and node that the machine already belongs to if that is not the
  /// requested node, and is nil otherwise. If it is set, nothing was changed.
  package var other: String?

  /// Parses the result of authorizing an SSH key on a node. Throws a `step` error if the node's
  /// script failed or its output is truncated.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "authorizing the user key"
    let name = node.description
    let record: Record = try NodeReport(result, of: action, on: name)
      .record(Record.kind, of: action, on: name)
    isNew = record.state == "added"
    other = record.state == "claimed" ? record.other ?? "" : nil
  }

  /// Returns the output that the node script would print after authorizing a key.
  package static func text(isNew: Bool) -> String {
    NodeReport.line(Record.kind, Record(state: isNew ? "added" : "present")) + NodeReport.end
  }

  /// Returns the output that a machine would print when asked to authorize an SSH key while it
  /// belongs to another cluster or node.
  package static func text(claimedBy other: String) -> String {
    NodeReport.line(Record.kind, Record(state: "claimed", other: other)) + NodeReport.end
  }
}
