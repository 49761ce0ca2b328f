/// What dcosforge stores on a node that it did not install: the claim, which names the cluster and
/// node that the machine belongs to, and the inputs of its DC/OS configuration.
package struct Adoption: Hashable, Sendable {
  package var claim: String
  /// The configuration inputs that DC/OS was installed from, or empty to keep the stored ones.
  package var inputs = ""
  /// The ID that DC/OS gave to that configuration.
  package var id = ""
  /// An agent's Mesos attributes from the cluster file, stored only along with ``inputs``.
  package var attributes: String?
  /// The claim and inputs that the node had when it was inspected. The node overwrites each only if
  /// it has not changed since.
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
