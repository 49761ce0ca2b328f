import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that applies `ssh.authorized_keys` to a running VM.
struct AuthorizedKeysStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let metadata = try await context.machines.vm(of: node).metadata
    let change = context.blueprint.keyChange(
      try await keys(after: nil, context), metadata: metadata)
    _ = try await keys(after: change.edit, context)
    try await context.machines.updateMetadata(of: [node]) {
      context.blueprint.record(.login, in: &$0)
    }
    // Keys that this run authorizes again are removed from the revocation lists of all VMs.
    // Otherwise, a list on a node that the run does not reach would make the next command revoke
    // those keys everywhere.
    if case let lifted = context.blueprint.wanted.revocations.reauthorized, !lifted.isEmpty,
      node.role == .master
    {
      let vms = context.spec.nodes.filter { $0.existing == nil }
      try await context.machines.updateMetadata(of: vms) { $0.revokedKeys.subtract(lifted) }
    }
    return .changed(
      change.summary ?? "recorded the list", warnings: change.warnings(namingForeignKeys: true))
  }

  private func keys(
    after edit: KeyEdit?, _ context: StepContext
  ) async throws(ForgeError) -> KeysReport {
    let result = try await context.run(
      .setKeys(account: context.spec.ssh.user, edit), on: node, timeout: context.limits.boot)
    return try KeysReport(result, on: node.name)
  }
}
