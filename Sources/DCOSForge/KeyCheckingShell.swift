import ForgeModel
import ForgePorts

/// Tells a changed host key from the keys of another state directory.
///
/// The hypervisors are asked once, and only after a mismatch: commands such as `exec` need none.
actor KeyCheckingShell: RemoteShell {
  typealias Errors = [NodeName: ForgeError]

  private let base: any RemoteShell
  private let lookUp: @Sendable () async -> Errors
  private var errors: Errors?
  /// Nil until the first lookup begins.
  private var waiters: [CheckedContinuation<Errors, Never>]?

  init(_ base: any RemoteShell, lookUp: @escaping @Sendable () async -> Errors) {
    self.base = base
    self.lookUp = lookUp
  }

  nonisolated func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    do throws(ForgeError) {
      return try await base.connect(to: endpoint, timeout: timeout)
    } catch {
      guard error.code == .hostKeyChanged else { throw error }
      throw await inaccessibleNodes()[endpoint.node] ?? error
    }
  }

  private func inaccessibleNodes() async -> Errors {
    if let errors { return errors }
    guard waiters == nil else { return await withCheckedContinuation { waiters?.append($0) } }
    waiters = []
    let found = await lookUp()
    errors = found
    for waiter in waiters ?? [] { waiter.resume(returning: found) }
    return found
  }
}
