/// The effect of changing a DC/OS parameter on a running cluster. Any change restarts all DC/OS
/// services on every node, because the whole configuration is shipped in one package.
package enum ParameterChange: Hashable, Sendable {
  case documented
  /// An undocumented change that requires `--accept-risk`, with its risk in one clause.
  case risky(String)
  /// A change that only new nodes get, with the reason.
  case newNodesOnly(String)
  /// An impossible change, with what it would break.
  case forbidden(String)

  /// Classifies a change to a parameter, or to a file such as `genconf/ip-detect`. A change of the
  /// DC/OS version is judged by ``UpgradePaths`` instead.
  package static func of(_ parameter: String) -> ParameterChange {
    rows.first { $0.covers(parameter) }?.change ?? unknown
  }

  static let unknown = ParameterChange.risky("dcosforge does not know which component reads it")

  struct Row: Sendable {
    let change: ParameterChange
    /// The parameters. A name that ends in `*` matches every one with that prefix.
    let names: [String]

    init(_ change: ParameterChange, _ names: String...) {
      self.change = change
      self.names = names
    }

    func covers(_ parameter: String) -> Bool {
      names.contains { name in
        name.last == "*" ? parameter.hasPrefix(name.dropLast()) : parameter == name
      }
    }
  }
}
