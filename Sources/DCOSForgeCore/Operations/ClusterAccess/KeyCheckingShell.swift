package import ForgeModel
package import ForgePlanning
package import ForgePorts

/// Tells a changed host key from that of an unfinished wipe's old VM, and from the keys of another
/// state directory.
///
/// The hypervisors are asked once, and only after a failure: commands such as `exec` need none.
package actor KeyCheckingShell: RemoteShell {
  /// What the hypervisors say about the nodes' keys.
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
  /// Nil until the first lookup begins.
  private var waiters: [CheckedContinuation<Findings, Never>]?
  private var reported: Set<NodeName> = []

  /// - Parameters:
  ///   - base: The shell that connects.
  ///   - keys: Those of the state directory.
  ///   - reachesOldVMs: False for plans and runs, whose guards must not count on a VM that is about
  ///     to be removed.
  ///   - report: Gets each unfinished wipe that a connection meets, once.
  ///   - lookUp: Asks the hypervisors.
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
