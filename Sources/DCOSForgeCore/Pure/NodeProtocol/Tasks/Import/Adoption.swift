/// The data that dcosforge stores on a node of a cluster that it did not install: the cluster's
/// claim to the node, and the configuration that the node's DC/OS was installed from.
package struct Adoption: Hashable, Sendable {
  package var claim: String
  /// These are the configuration inputs that the node's DC/OS was installed from. If this is empty,
  /// the inputs that the node has stored are left unchanged.
  package var inputs = ""
  /// This is the ID that DC/OS gave to the configuration that the node was installed from.
  package var id = ""
  /// These are an agent's Mesos attributes from the cluster file. The node stores them only when it
  /// also stores the DC/OS configuration that it was installed from (``inputs``).
  package var attributes: String?
  /// `oldClaim` and `oldInputs` are the ownership claim and the DC/OS configuration inputs that the
  /// node had stored when it was inspected. The node overwrites each stored value only if it has
  /// not changed since.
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
