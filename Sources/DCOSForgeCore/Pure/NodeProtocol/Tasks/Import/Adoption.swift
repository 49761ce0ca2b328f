/// The data that ``NodeTask/claim(_:)`` writes on a node of an imported cluster.
package struct Adoption: Hashable, Sendable {
  package var claim: String
  /// These are the configuration inputs that the node's DC/OS was installed from.
  ///
  /// If empty, the node's record is left unchanged.
  package var inputs = ""
  /// This is the ID of the DC/OS configuration that ``inputs`` describes.
  package var id = ""
  /// These are an agent's attributes from the cluster file, which are written together with the
  /// node's first record.
  package var attributes: String?
  /// The node had this claim and these inputs when it was inspected.
  ///
  /// The script replaces only these values, and no others that it may find.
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
