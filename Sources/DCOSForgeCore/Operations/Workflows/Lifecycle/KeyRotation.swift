package import ForgeEngine
package import ForgeFiles
import ForgeKeys
package import ForgeModel
import ForgePlanning
package import ForgePorts

/// The `keys rotate` command. The state directory gets its new keys first and keeps the old ones,
/// so that it can log in to every node wherever the run ends.
package struct KeyRotation: Sendable {
  package typealias ShellFactory = @Sendable () throws(ForgeError) -> any RemoteShell

  private let spec: ClusterSpec
  private let stateDirectory: StateDirectory
  private let context: ForgeContext
  private let makeShell: ShellFactory

  /// Creates the command. `makeShell` returns a shell for the keys that the directory has by then.
  package init(
    _ spec: ClusterSpec, stateDirectory: StateDirectory, context: ForgeContext,
    makeShell: @escaping ShellFactory
  ) {
    self.spec = spec
    self.stateDirectory = stateDirectory
    self.context = context
    self.makeShell = makeShell
  }

  package func run(delegate: some RunDelegate) async throws -> RunReport {
    let (confirmed, consent) = try await PlanRunner(context, delegate).confirm(prepare(context))
    try await settleHostKeys()
    try stateDirectory.replaceUserKey(comment: stateDirectory.readKeys(for: spec).user.comment)
    for node in confirmed.plan.steps.filter({ $0.id.kind == .hostKey }).compactMap(\.id.node) {
      try stateDirectory.prepareNextHostKey(of: node)
    }
    try writeKnownHosts()
    var context = context
    context.shell = try makeShell()
    let report = try await PlanRunner(context, delegate).apply(prepare(context), within: consent)
    try await settleHostKeys()
    try writeKnownHosts()
    return report
  }

  private func prepare(_ context: ForgeContext) async throws(ForgeError) -> PreparedRun {
    let wanted = WantedCluster(spec: spec, keys: try stateDirectory.readKeys(for: spec).all)
    return try await Workflow(Request(.rotateKeys), wanted, context: context).prepare()
  }

  private func settleHostKeys() async throws(ForgeError) {
    let vms = ClusterIdentity(spec).owned(among: try await context.hypervisors.domains())
    try stateDirectory.settleHostKeys(of: vms.map(\.metadata))
  }

  private func writeKnownHosts() throws(ForgeError) {
    try stateDirectory.writeKnownHosts(of: spec, keys: stateDirectory.readKeys(for: spec).all)
  }
}
