import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that applies `ssh.authorized_keys` and the operators' user keys to a running node.
struct AuthorizedKeysStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let metadata = node.existing == nil ? try await context.machines.vm(of: node).metadata : nil
    let found = try await keys(after: nil, context)
    let own = context.blueprint.wanted.keys
    let present = Set(found.file.compactMap { AuthorizedKey($0)?.blob })
    func has(_ line: String) -> Bool {
      AuthorizedKey(line).map { present.contains($0.blob) } == true
    }
    if own.formerUserLines.contains(where: has) || own.identity != nil && !has(own.userPublicLine) {
      try await authorizeCurrentKey(context)
    }
    let change = context.blueprint.keyChange(found, metadata: metadata)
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

  /// Authorizes, proves and records the current user key, before a former one is removed. A key
  /// that works is thus on record at every moment, also for other operators' runs.
  private func authorizeCurrentKey(_ context: StepContext) async throws(ForgeError) {
    let wanted = context.blueprint.wanted
    let result = try await context.run(
      .authorize(key: wanted.keys.userPublicLine, account: context.spec.ssh.login(of: node).user),
      on: node, timeout: context.connections.queryTimeout)
    _ = try AuthorizeReport(result, on: node.name)
    try await context.proveLogin(to: node)
    try await context.machines.updateMetadata(of: [node]) {
      $0.add(userKeys: [wanted.keys.userPublicLine])
      wanted.revocations.record(in: &$0)
    }
  }

  private func keys(
    after edit: KeyEdit?, _ context: StepContext
  ) async throws(ForgeError) -> KeysReport {
    let result = try await context.run(
      .setKeys(account: context.spec.ssh.login(of: node).user, edit), on: node,
      timeout: context.limits.boot)
    return try KeysReport(result, on: node.name)
  }
}
