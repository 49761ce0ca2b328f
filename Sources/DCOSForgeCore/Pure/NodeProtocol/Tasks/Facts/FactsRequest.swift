package import ForgeModel

/// The desired settings that a read-only inspection compares a node with.
package struct FactsRequest: Hashable, Sendable {
  package var role: NodeRole
  /// The prerequisites to check, without fixing them.
  package var preparation: Preparation
  package var time: TimeSettings
  /// The settings of the bootstrap node's nginx container, or nil for other nodes.
  package var serving: NginxSettings?
  /// Whether the node is an existing machine, which also reports its identity and what it runs.
  package var isExisting: Bool
  /// A VM's login account. If it is set, the node also reports its keys and resolvers.
  package var account: String?
  /// The digest of the wanted packet filter. A node that has another also reports its clients.
  package var filterDigest = ""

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

extension FactsRequest: NodeTask {
  package typealias Report = FactsReport
  package static let name = "facts"
  package var action: String { "reading the node's facts" }

  package var variables: ScriptVariables {
    let own: ScriptVariables = [
      "claim_file": isExisting ? AuthorizeReport.claimPath : "", "account": account,
      "serving_folder": serving?.directory, "serving_image": serving?.image,
      "serving_published": serving?.published,
    ]
    return preparation.variables + time.variables + own
      + FilterRequest.variables(digest: filterDigest)
  }
}
