package import ForgeModel
package import ForgePlanning
package import ForgePorts

/// Wraps a shell to explain host key mismatches.
///
/// It distinguishes a key that has really changed from the key of an unfinished wipe's old VM, and
/// from keys that belong to another state directory. The hypervisors are queried at most once, and
/// only after a failure, because commands such as `exec` do not otherwise need them.
package actor KeyCheckingShell: RemoteShell {
  /// Contains what the hypervisors reveal about why a node's SSH host key may not match, such as
  /// unfinished wipes.
  package struct Findings: Sendable {
    package var inaccessibleNodes: [NodeName: ForgeError] = [:]
    package var wipes: [UnfinishedWipe] = []

    package init() {}
  }

  private let base: any RemoteShell
  private let wipedNodes: Set<NodeName>
  private let reachesOldVMs: Bool
  private let report: @Sendable (UnfinishedWipe) -> Void
  private let lookUp: @Sendable () async -> Findings
  private var findings: Findings?
  /// These callers are waiting for the result of the hypervisor lookup.
  ///
  /// This is nil until the first lookup starts.
  private var waiters: [CheckedContinuation<Findings, Never>]?
  private var reported: Set<NodeName> = []

  /// Creates a shell that connects through `base`, and explains why a node's SSH host key does not
  /// match.
  ///
  /// - `keys` are the keys in the state directory.
  /// - `reachesOldVMs` allows connecting to the old VM of a node whose wipe is unfinished. It must
  ///   be false for plans and runs, whose safety checks must not rely on a VM that is about to be
  ///   removed.
  /// - `report` is called once for each unfinished wipe that a connection encounters.
  /// - `lookUp` asks the hypervisors for possible causes of a mismatch.
  package init(
    _ base: any RemoteShell, keys: ClusterKeys, reachesOldVMs: Bool,
    report: @escaping @Sendable (UnfinishedWipe) -> Void,
    lookUp: @escaping @Sendable () async -> Findings
  ) {
    self.base = base
    wipedNodes = reachesOldVMs ? Set(keys.hosts.filter { $0.value.generation > 1 }.keys) : []
    self.reachesOldVMs = reachesOldVMs
    self.report = report
    self.lookUp = lookUp
  }

  package nonisolated func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    do throws(ForgeError) {
      return try await base.connect(to: endpoint, timeout: timeout)
    } catch {
      let isMismatch = error.code == .hostKeyChanged
      guard isMismatch || wipedNodes.contains(endpoint.node) else { throw error }
      let findings = await currentFindings()
      guard let wipe = findings.wipes.first(where: { $0.node == endpoint.node }) else {
        throw isMismatch ? findings.inaccessibleNodes[endpoint.node] ?? error : error
      }
      if reachesOldVMs { await reportOnce(wipe) }
      guard isMismatch, let hostKey = wipe.hostKey else { throw error }
      guard reachesOldVMs else { throw wipe.error }
      var old = endpoint
      old.hostKey = hostKey
      return try await base.connect(to: old, timeout: timeout)
    }
  }

  private func reportOnce(_ wipe: UnfinishedWipe) {
    if reported.insert(wipe.node).inserted { report(wipe) }
  }

  private func currentFindings() async -> Findings {
    if let findings { return findings }
    guard waiters == nil else { return await withCheckedContinuation { waiters?.append($0) } }
    waiters = []
    let found = await lookUp()
    findings = found
    for waiter in waiters ?? [] { waiter.resume(returning: found) }
    return found
  }
}
