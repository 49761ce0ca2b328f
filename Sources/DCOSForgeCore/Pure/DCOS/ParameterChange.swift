/// What a changed parameter of DC/OS's configuration means for nodes that run.
///
/// Every change restarts all of DC/OS on every node, as all of it lands in one package.
package enum ParameterChange: Hashable, Sendable {
  /// DC/OS documents that it may be changed in place.
  case documented
  /// It takes effect in place by how it is read, but DC/OS does not document it: with
  /// `--accept-risk`; the reason in one clause.
  case risky(String)
  /// Nodes that run keep what they have; only new ones get it; why.
  case newNodesOnly(String)
  /// It cannot be changed on a running cluster; what would happen.
  case forbidden(String)

  /// What the change of a parameter means, or of a file such as `genconf/ip-detect`.
  ///
  /// The release itself is no parameter: see ``UpgradePaths``.
  package static func of(_ parameter: String) -> ParameterChange {
    rows.first { $0.covers(parameter) }?.change ?? unknown
  }

  /// What holds for a name that no row has.
  static let unknown = ParameterChange.risky("dcosforge does not know which component reads it")

  /// Parameters whose change means the same.
  struct Row: Sendable {
    let change: ParameterChange
    /// The names; one that ends in `*` stands for all that begin so.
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
