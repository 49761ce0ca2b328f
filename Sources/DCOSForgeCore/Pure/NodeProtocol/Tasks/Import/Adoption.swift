/// The data that ``NodeTask/claim(_:)`` writes on a node of an imported cluster.
package struct Adoption: Hashable, Sendable {
  package var claim: String
  /// These are the configuration inputs that the node's DC/OS was installed from.
  ///
  /// If this is empty, the inputs that the node has stored are left unchanged.
  package var inputs = ""
  /// This is the ID of the DC/OS configuration that ``inputs`` describes.
  package var id = ""
  /// These are an agent's Mesos attributes from the cluster file, which the node stores only when
  /// it also stores ``inputs``.
  package var attributes: String?
  /// `oldClaim` and `oldInputs` are the ownership claim and the configuration inputs that the node
  /// had stored when it was inspected.
  ///
  /// The script overwrites each stored value only if it is still the same.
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
