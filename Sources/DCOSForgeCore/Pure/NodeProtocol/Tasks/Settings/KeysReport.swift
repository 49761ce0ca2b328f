import ForgeModel

/// The lines of a VM's `authorized_keys`, with the records of those that dcosforge added.
package struct KeysReport: Hashable, SingleRecordReport {
  package static let kind = "keys"

  package var file: [String]
  /// The keys in cloud-init's user data. The first is the cluster's key as of the VM's creation.
  package var seed: [String]
  /// The lines that dcosforge manages, or nil until it first edits the file.
  package var added: [String]?

  package init(file: [String], seed: [String]) {
    self.file = file
    self.seed = seed
  }

  /// Returns what `authorize` adds for a user key: its lines with the options that its sponsor or,
  /// without one, the `identity` has on this node.
  package func lines(forUserKey line: String, identity: String? = nil) -> String {
    AuthorizedKey(line)?.lines(owners: file.compactMap(AuthorizedKey.init), sponsor: identity)?
      .joined(separator: "\n") ?? line
  }
}

package struct KeyEdit: Hashable, Sendable {
  /// The cluster's own public key in Base64. It is never removed.
  package var own: String
  /// The Base64 keys whose lines are removed.
  package var remove: [String] = []
  package var append: [String] = []
  /// The lines that replace those of the cluster's own key, unless this is empty.
  package var ownLines: [String] = []
  /// The fingerprints of the keys whose sessions end. Those of an unknown key end with them.
  package var ending: [String] = []
  /// The lines to record as dcosforge's during the edit, when either the old or new file may exist.
  package var during: [String] = []
  package var after: [String] = []

  package init(own: String) { self.own = own }
}

/// A listing of the account's `authorized_keys`, after the edit if there is one.
package struct KeysRequest: NodeTask {
  package typealias Report = KeysReport
  package static let name = "set-keys"
  package var action: String { "updating the authorized keys" }

  package let account: String
  package let edit: KeyEdit?

  package init(account: String, _ edit: KeyEdit? = nil) {
    self.account = account
    self.edit = edit
  }

  package var variables: ScriptVariables {
    func text(_ lines: [String]) -> String { lines.map { $0 + "\n" }.joined() }
    let edit = edit ?? KeyEdit(own: "")
    return [
      "account": account, "own": edit.own, "own_lines": text(edit.ownLines), "remove": edit.remove,
      "append": text(edit.append), "ending": edit.ending, "during": text(edit.during),
      "after": text(edit.after),
    ]
  }
}
