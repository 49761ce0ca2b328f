import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that gives a running node the recorded keys and the operators' user keys.
struct AuthorizedKeysStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let blueprint = context.blueprint
    let metadata = node.existing == nil ? try await context.machines.vm(of: node).metadata : nil
    var found = try await keys(after: nil, context)
    let own = blueprint.wanted.keys
    let present = Set(found.file.compactMap { AuthorizedKey($0)?.blob })
    func has(_ line: String) -> Bool {
      AuthorizedKey(line).map { present.contains($0.blob) } == true
    }
    var isChanged = metadata.map { blueprint.isDue(.login, in: $0) } == true
    if own.formerUserLines.contains(where: has) || own.identity != nil && !has(own.userPublicLine) {
      try await authorizeCurrentKey(beside: found, context)
      found = try await keys(after: nil, context)
      isChanged = true
    }
    let change = blueprint.keyChange(found, metadata: metadata)
    guard isChanged || change.summary != nil else { return .unchanged("no key changes") }
    var edit = change.edit
    edit.ownLines = []
    _ = try await keys(after: edit, context)
    try await context.machines.updateMetadata(of: [node]) { blueprint.record(.login, in: &$0) }
    if !change.edit.ownLines.isEmpty {
      try await restrictOwnKey(change.edit, found, context.ignoringStop)
    }
    return .changed(
      change.summary ?? "recorded the list", warnings: change.warnings(namingForeignKeys: true))
  }

  /// Gives the run's own key the options of its owner's line, unless they lock the run out.
  private func restrictOwnKey(_ planned: KeyEdit, _ found: KeysReport, _ context: StepContext)
    async throws(ForgeError)
  {
    var edit = KeyEdit(own: planned.own)
    (edit.ownLines, edit.during, edit.after) = (planned.ownLines, planned.after, planned.after)
    _ = try await keys(after: edit, context)
    do throws(ForgeError) {
      try await context.proveLogin(to: node)
    } catch {
      edit.ownLines = found.file.filter { AuthorizedKey($0)?.blob == planned.own }
      _ = try await keys(after: edit, context)
      let options = planned.ownLines.compactMap { AuthorizedKey($0)?.options }
      throw ForgeError(
        .step, "the options of your listed key would lock this state directory out",
        on: "\(node.name)", observed: options.joined(separator: "\n"),
        next: [
          .edit("correct them in ssh.authorized_keys; sshd before 7.7 knows no expiry-time"),
          .run("adopt --identity FILE", to: "tie the directory to another listed key"),
        ], disposition: .final)
    }
  }

  /// Authorizes, proves and records the current user key, before a former one is removed. A key
  /// that works is thus on record at every moment, also for other operators' runs.
  private func authorizeCurrentKey(beside found: KeysReport, _ context: StepContext)
    async throws(ForgeError)
  {
    let line = context.blueprint.wanted.keys.userPublicLine
    _ = try await context.run(
      AuthorizeRequest(
        key: found.lines(forUserKey: line), account: context.spec.ssh.login(of: node).user),
      on: node)
    try await context.proveLogin(to: node)
    try await context.machines.updateMetadata(of: [node]) {
      $0.add(userKeys: [line])
      context.blueprint.access.write(to: &$0)
    }
  }

  private func keys(
    after edit: KeyEdit?, _ context: StepContext
  ) async throws(ForgeError) -> KeysReport {
    try await context.run(
      KeysRequest(account: context.spec.ssh.login(of: node).user, edit), on: node,
      timeout: context.limits.boot)
  }
}
