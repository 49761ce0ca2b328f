package import ForgeModel

/// The desired settings that ``NodeTask/facts(_:)`` compares a node with.
package struct FactsRequest: Hashable, Sendable {
  package var role: NodeRole
  /// The task checks these prerequisites without fixing them.
  package var preparation: Preparation
  /// The task compares the node's time service with these settings.
  package var time: TimeSettings
  /// The task compares the nginx container with these settings, which are set only for the
  /// bootstrap node.
  package var serving: NginxSettings?
  /// If true, the node is a machine that dcosforge did not create, and it also reports its identity
  /// and what else runs on it.
  package var isExisting: Bool
  /// This is the login account of a VM.
  ///
  /// If it is set, the node also reports its authorized keys and resolvers.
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
