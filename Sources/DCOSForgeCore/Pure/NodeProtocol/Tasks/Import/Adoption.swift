/// What ``NodeTask/claim(_:)`` writes on a node of an imported cluster.
package struct Adoption: Hashable, Sendable {
  package var claim: String
  /// What its DC/OS was installed from; empty leaves the record as it is.
  package var inputs = ""
  /// The ID of that configuration.
  package var id = ""
  /// An agent's attributes in the cluster file, which are written with its first record.
  package var attributes: String?
  /// What the node had when it was inspected: nothing else is replaced.
  package var oldClaim = ""
  package var oldInputs = ""

  package init(claim: String, inputs: String = "") {
    self.claim = claim
    self.inputs = inputs
  }
}

extension NodeScript {
  static func claim(_ adoption: Adoption) -> NodeScript {
    NodeScript(
      [
        ("claim", .text(adoption.claim)), ("claim_file", .text(AuthorizeReport.claimPath)),
        ("inputs", .text(adoption.inputs)), ("id", .text(adoption.id)),
        ("old_claim", .text(adoption.oldClaim)), ("old_inputs", .text(adoption.oldInputs)),
        ("attributes", .list(adoption.attributes.map { [$0] } ?? [])),
      ], files: [PackageResources.dcos_sh, PackageResources.active_sh, PackageResources.claim_sh])
  }
}
