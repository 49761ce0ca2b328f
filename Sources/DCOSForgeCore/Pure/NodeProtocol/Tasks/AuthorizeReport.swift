package import ForgeModel

/// The authorization of a key, given as a line of `authorized_keys`, for the account. With a claim,
/// which names a cluster and node, it refuses a machine that has a different one.
package struct AuthorizeRequest: NodeTask {
  package typealias Report = AuthorizeReport
  package static let name = "authorize"
  package var action: String { "authorizing the user key" }

  package let key: String
  package let account: String
  package let claim: String?

  package init(key: String, account: String, claim: String? = nil) {
    self.key = key
    self.account = account
    self.claim = claim
  }

  package var variables: ScriptVariables {
    [
      "key": key, "account": account, "claim": claim, "claim_file": AuthorizeReport.claimPath,
      "blob": AuthorizedKey(key)?.blob ?? key,
    ]
  }
}

package struct AuthorizeReport: Hashable, TaskReport {
  /// The node's result, whose state is `added`, `present` or `claimed`.
  private struct Record: Codable, Hashable {
    static let kind = "authorized"

    var state: String
    var other: String?
  }

  /// The file that records which cluster and node an existing machine belongs to.
  package static let claimPath = "/var/lib/dcosforge/claim"

  package var isNew: Bool
  /// The other cluster and node that the machine belongs to. If it is set, nothing was changed.
  package var other: String?

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let record: Record = try report.record(Record.kind)
    isNew = record.state == "added"
    other = record.state == "claimed" ? record.other ?? "" : nil
  }

  package static func text(isNew: Bool) -> String {
    NodeReport.line(Record.kind, Record(state: isNew ? "added" : "present")) + NodeReport.end
  }

  package static func text(claimedBy other: String) -> String {
    NodeReport.line(Record.kind, Record(state: "claimed", other: other)) + NodeReport.end
  }
}
