import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeState

/// These methods warn about unfinished wipes, and let commands connect to the old VM that such a
/// wipe has left running.
extension Session {
  /// Runs `body`, with warnings about unfinished wipes.
  ///
  /// Wipes that already exist are reported before the run, and any new ones are reported after it.
  func reportingWipes<Value>(
    around command: String, _ body: (Session) async throws -> Value
  ) async throws -> Value {
    // `wipe` needs no warning, because it is one of the two ways to resolve an unfinished wipe.
    let shown = command == "wipe" ? [] : unfinishedWipes
    warn(of: shown)
    func finish() async {
      guard let keys = try? current.keys,
        !unfinishedWipes.isEmpty || command == "wipe" || hasOtherGenerations(than: keys),
        let wipes = await readKeyFindings(listsPools: true)?.wipes
      else { return }
      try? stateDirectory.writeKnownHosts(of: spec, keys: keys, oldHostKeys: wipes.oldHostKeys)
      warn(of: wipes.filter { !shown.contains($0) })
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

  /// Prints a warning for each unfinished wipe.
  ///
  /// Commands that only plan call this method.
  func warnOfUnfinishedWipes() async { warn(of: await readKeyFindings()?.wipes ?? []) }

  /// If a wipe of the node was started but has not removed the old VM yet, adds that VM's host key
  /// to known_hosts.
  func prepareKnownHosts(for node: NodeSpec) async {
    guard keys.hosts[node.name]?.generation ?? 1 > 1, let endpoint = keys.endpoint(node, spec.ssh),
      let shell = try? context(identity: user).shell
    else { return }
    // Look in libvirt for an unfinished wipe only if the node cannot be reached with its current
    // host key.
    if let connection = try? await shell.connect(to: endpoint, timeout: .seconds(3)) {
      return await connection.close()
    }
    guard let wipes = await readKeyFindings()?.wipes,
      wipes.contains(where: { $0.node == node.name })
    else { return }
    warn(of: wipes.filter { $0.node == node.name })
    try? stateDirectory.writeKnownHosts(of: spec, keys: keys, oldHostKeys: wipes.oldHostKeys)
  }

  func checkingKeys(of shell: any RemoteShell) -> KeyCheckingShell {
    KeyCheckingShell(
      shell, keys: keys, reachesOldVMs: !isPlanning,
      report: { if warnsOfWipes { warn(of: [$0]) } },
      lookUp: { await readKeyFindings() ?? .init() })
  }

  private func hasOtherGenerations(than other: ClusterKeys) -> Bool {
    keys.hosts.contains { other.hosts[$0.key]?.generation != $0.value.generation }
  }

  /// Finds the unfinished wipes and the nodes for which the state directory has no valid key.
  ///
  /// Returns nil if libvirt cannot be queried.
  private func readKeyFindings(listsPools: Bool = false) async -> KeyCheckingShell.Findings? {
    guard let keys = try? current.keys, let context = try? context(),
      let domains = try? await context.hypervisors.domains()
    else { return nil }
    let ownership = ClusterOwnership(spec, keys: keys, domains: domains)
    var findings = KeyCheckingShell.Findings()
    findings.inaccessibleNodes = ownership.inaccessibleNodes
    findings.wipes = await UnfinishedWipe.read(
      spec, keys: keys, vms: ownership.vms, context: context, listsPools: listsPools)
    return findings
  }

  private func warn(of wipes: [UnfinishedWipe]) {
    Console.standard.printWarnings(wipes.map(\.error), in: spec)
  }
}
