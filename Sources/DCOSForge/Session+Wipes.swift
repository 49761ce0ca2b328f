import ForgeClusterAccess
import ForgeEngine
import ForgeFiles
import ForgeModel
import ForgePlanning
import ForgePorts

extension Session {
  /// Runs `body`. Warns of unfinished wipes before it, and afterward of any new or changed ones.
  func reportingWipes<Value>(
    around command: Command, _ body: (Session) async throws -> Value
  ) async throws -> Value {
    // These commands finish wipes, so they warn only of those that they have left.
    let finishesWipes = command == .wipe || command == .disks
    let shown = finishesWipes ? [] : await readWipes()?.wipes ?? []
    warn(of: shown)
    func finish() async {
      guard let keys = try? current.keys else { return }
      try? stateDirectory.writeKnownHosts(of: spec, keys: keys)
      let hasReplaced = self.keys.hosts.contains { keys.hosts[$0]?.generation != $1.generation }
      guard !shown.isEmpty || finishesWipes || hasReplaced else { return }
      warn(of: await readWipes()?.wipes.filter { !shown.contains($0) } ?? [])
    }
    do {
      let value = try await body(self)
      await finish()
      return value
    } catch {
      await finish()
      throw error
    }
  }

  func warnOfUnfinishedWipes() async { warn(of: await readWipes()?.wipes ?? []) }

  func checkingKeys(of shell: any RemoteShell) -> KeyCheckingShell {
    KeyCheckingShell(shell) {
      guard let (ownership, wipes) = await readWipes() else { return [:] }
      let oldVMs = Set(ownership.vms.map(\.metadata).filter(\.isPendingReplacement).map(\.node))
      return ownership.inaccessibleNodes.merging(
        wipes.filter { oldVMs.contains($0.node) }.map { ($0.node, $0.error) }
      ) { $1 }
    }
  }

  /// Returns the cluster's VMs and unfinished wipes, or nil if libvirt cannot be queried.
  private func readWipes() async -> (ownership: ClusterOwnership, wipes: [UnfinishedWipe])? {
    guard spec.imported == nil, let session = try? current,
      let context = try? context(identity: session.user),
      let domains = try? await context.hypervisors.domains()
    else { return nil }
    let ownership = ClusterOwnership(spec, keys: session.keys, domains: domains)
    let kept = await KeptData.read(spec, keys: session.keys, vms: ownership.vms, context: context)
    return (ownership, kept.wipes)
  }

  private func warn(of wipes: [UnfinishedWipe]) {
    Console.standard.printWarnings(wipes.map(\.error), in: spec)
  }
}
