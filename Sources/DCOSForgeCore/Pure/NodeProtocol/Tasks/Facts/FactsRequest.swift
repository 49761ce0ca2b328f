package import ForgeModel

/// The desired settings that a node is compared with when dcosforge inspects it without changing
/// it.
package struct FactsRequest: Hashable, Sendable {
  package var role: NodeRole
  /// This selects the DC/OS prerequisites that are checked on the node, without being fixed.
  package var preparation: Preparation
  /// The node's time service is compared with these settings.
  package var time: TimeSettings
  /// The bootstrap node's nginx container is compared with these settings, which are nil for other
  /// nodes.
  package var serving: NginxSettings?
  /// If true, the node is a machine that dcosforge did not create, and it also reports its identity
  /// and what else runs on it.
  package var isExisting: Bool
  /// This is the login account of a VM. If it is set, the node also reports its authorized keys and
  /// resolvers.
  package var account: String?

  package init(
    role: NodeRole, preparation: Preparation, time: TimeSettings, serving: NginxSettings? = nil,
    isExisting: Bool = false, account: String? = nil
  ) {
    self.account = account
    self.isExisting = isExisting
    self.role = role
    self.preparation = preparation
    self.time = time
    self.serving = serving
  }
}
