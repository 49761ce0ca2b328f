package import ForgeModel

/// The lines of a VM's `authorized_keys`, and what says which of them dcosforge has put there.
package struct KeysReport: Codable, Hashable, Sendable {
  static let kind = "keys"

  package var file: [String]
  /// From cloud-init's copy of the user data; the first is the cluster's key of that time.
  package var seed: [String]
  /// The node's record of the lines that are dcosforge's; nil before the first edit.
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

  /// The output of a script that found this.
  package var text: String { NodeReport.line(Self.kind, self) + NodeReport.end }
}

/// A change of `authorized_keys`.
package struct KeyEdit: Hashable, Sendable {
  /// The cluster's key in Base64, whose lines always stay.
  package var own: String
  /// The keys whose lines go, in Base64.
  package var remove: [String] = []
  package var append: [String] = []
  /// ``KeysReport/added`` while the file may be the old or the new one.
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
