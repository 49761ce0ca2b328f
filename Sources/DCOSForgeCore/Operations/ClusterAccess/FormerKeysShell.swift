package import ForgeModel
package import ForgePorts

/// A shell that falls back to former user keys on a node that refuses the current one, as after it
/// has missed a rotation.
package actor FormerKeysShell<Key: Sendable>: RemoteShell {
  package typealias Factory = @Sendable (Key) throws(ForgeError) -> any RemoteShell

  /// The current key twice, then the former ones. The first is for logins without a fallback, which
  /// need a shell of their own because a shell repeats a refusal for a while.
  private let keys: [Key]
  private let makeShell: Factory
  private var shells: [Int: any RemoteShell] = [:]

  package init(_ current: Key, former: [Key], makeShell: @escaping Factory) {
    keys = [current, current] + former
    self.makeShell = makeShell
  }

  package nonisolated func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    let current = try await shell(endpoint.allowsFormerKeys ? 1 : 0)
    do throws(ForgeError) {
      return try await current.connect(to: endpoint, timeout: timeout)
    } catch let refusal {
      guard refusal.code == .loginRefused, endpoint.allowsFormerKeys else { throw refusal }
      for index in keys.indices.dropFirst(2) {
        do throws(ForgeError) {
          return try await shell(index).connect(to: endpoint, timeout: timeout)
        } catch {
          guard error.code == .loginRefused else { throw error }
        }
      }
      throw refusal
    }
  }

  private func shell(_ index: Int) throws(ForgeError) -> any RemoteShell {
    if let shell = shells[index] { return shell }
    let shell = try makeShell(keys[index])
    shells[index] = shell
    return shell
  }
}
