package import ForgeModel

/// The lines of a VM's `authorized_keys`, with the records that show which of them dcosforge added.
package struct KeysReport: Codable, Hashable, Sendable {
  static let kind = "keys"

  package var file: [String]
  /// These are the SSH keys in cloud-init's copy of the user data. The first is the key that the
  /// cluster had when the VM was created.
  package var seed: [String]
  /// These are the `authorized_keys` lines that dcosforge manages, as recorded on the node. The
  /// value is nil until dcosforge first edits that file.
  package var added: [String]?

  package init(file: [String], seed: [String]) {
    self.file = file
    self.seed = seed
  }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "updating the authorized keys"
    let name = node.description
    self = try NodeReport(result, of: action, on: name).record(Self.kind, of: action, on: name)
  }

  /// This is the output that the node script would print for this report.
  package var text: String { NodeReport.line(Self.kind, self) + NodeReport.end }
}

package struct KeyEdit: Hashable, Sendable {
  /// This is the cluster's own public key in Base64. Lines of `authorized_keys` with this key are
  /// never removed.
  package var own: String
  /// The lines with these Base64 keys are removed from the node's `authorized_keys` file.
  package var remove: [String] = []
  package var append: [String] = []
  /// The node stores these lines as the keys that dcosforge manages while `authorized_keys` is
  /// being replaced, when it may be either the old or the new file.
  package var during: [String] = []
  package var after: [String] = []

  package init(own: String) { self.own = own }
}

extension NodeScript {
  static func setKeys(_ account: String, _ edit: KeyEdit?) -> NodeScript {
    func text(_ lines: [String]) -> Value { .text(lines.map { $0 + "\n" }.joined()) }
    let edit = edit ?? KeyEdit(own: "")
    return NodeScript(
      [
        ("account", .text(account)), ("own", .text(edit.own)), ("remove", .list(edit.remove)),
        ("append", text(edit.append)), ("during", text(edit.during)), ("after", text(edit.after)),
      ], files: [PackageResources.settings_sh, PackageResources.set_keys_sh])
  }
}
