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

extension Adoption: NodeTask {
  package typealias Report = AuthorizeReport
  package static let name = "claim"
  package var action: String { "marking the node as managed" }

  package var variables: ScriptVariables {
    [
      "claim": claim, "claim_file": AuthorizeReport.claimPath, "inputs": inputs, "id": id,
      "old_claim": oldClaim, "old_inputs": oldInputs, "attributes": [attributes].compactMap(\.self),
    ]
  }
}
