package import ForgeModel
package import ForgePorts

/// A shell that explains a host key mismatch: a changed key, the old VM of an unfinished wipe, or
/// another state directory. It queries the hypervisors once, and only after a mismatch, because
/// commands such as `exec` do not otherwise need them.
package actor KeyCheckingShell: RemoteShell {
  package typealias Causes = [NodeName: ForgeError]

  private let base: any RemoteShell
  private let lookUp: @Sendable () async -> Causes
  private var causes: Causes?
  /// The callers that wait for the lookup, or nil until it has started.
  private var waiters: [CheckedContinuation<Causes, Never>]?

  package init(_ base: any RemoteShell, lookUp: @escaping @Sendable () async -> Causes) {
    self.base = base
    self.lookUp = lookUp
  }

  package nonisolated func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    do throws(ForgeError) {
      return try await base.connect(to: endpoint, timeout: timeout)
    } catch {
      guard error.code == .hostKeyChanged else { throw error }
      throw await currentCauses()[endpoint.node] ?? error
    }
  }

  private func currentCauses() async -> Causes {
    if let causes { return causes }
    guard waiters == nil else { return await withCheckedContinuation { waiters?.append($0) } }
    waiters = []
    let found = await lookUp()
    causes = found
    for waiter in waiters ?? [] { waiter.resume(returning: found) }
    return found
  }
}
