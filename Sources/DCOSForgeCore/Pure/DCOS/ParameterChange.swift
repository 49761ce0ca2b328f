/// Classifies the effect of changing a DC/OS parameter on a running cluster. Any change restarts
/// all DC/OS services on every node, because the whole configuration is shipped in one package.
package enum ParameterChange: Hashable, Sendable {
  /// DC/OS documents that the parameter can be changed on a running cluster.
  case documented
  /// The change takes effect on a running cluster, but DC/OS does not document it, so it requires
  /// `--accept-risk`. The associated value states the risk in one clause.
  case risky(String)
  /// Running nodes keep the old value, and only new nodes get the new one. The associated value
  /// gives the reason.
  case newNodesOnly(String)
  /// The parameter cannot be changed on a running cluster. The associated value says what would
  /// break.
  case forbidden(String)

  /// Classifies a change to a parameter, or to a file such as `genconf/ip-detect`. For a change of
  /// the DC/OS version, see ``UpgradePaths``.
  package static func of(_ parameter: String) -> ParameterChange {
    rows.first { $0.covers(parameter) }?.change ?? unknown
  }

  /// This classification applies to any DC/OS parameter that dcosforge's table of parameters does
  /// not list.
  static let unknown = ParameterChange.risky("dcosforge does not know which component reads it")

  /// Lists DC/OS parameters for which a change has the same effect on a running cluster.
  struct Row: Sendable {
    let change: ParameterChange
    /// A name that ends in `*` matches every parameter with that prefix.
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
