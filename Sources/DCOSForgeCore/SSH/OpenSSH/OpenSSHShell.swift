import ForgeKeys
package import ForgeModel
package import ForgePorts
import ForgeSupport
import Glibc

/// Reaches the nodes of an imported cluster with the operator's own `ssh`, so that their agent,
/// keys, certificates, jump hosts and known_hosts apply.
package actor OpenSSHShell: RemoteShell {
  /// Logins that start at once: a jump host's sshd drops some beyond ten (`MaxStartups`).
  private var slots = 16
  private var waiting: [CheckedContinuation<Void, Never>] = []
  private let directory: String

  /// How long a login keeps its slot; a node that is down must not hold the others up.
  private static let patience = Duration.milliseconds(500)
  private static let attempts = 4

  /// `directory` holds the control sockets.
  package init(directory: String = "/tmp/dcosforge-\(getuid())") { self.directory = directory }

  package nonisolated func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    // Somebody else's directory may hold somebody else's connection.
    try PrivateFile.makeFolder(directory)
    var attempt = 1
    while true {
      let connection = OpenSSHConnection(endpoint, socketsIn: directory, connectTimeout: timeout)
      guard let error = await logIn(connection, timeout: timeout) else { return connection }
      guard error.observed.contains("exchange_identification"), attempt < Self.attempts else {
        throw error
      }
      try? await Task.sleep(for: .milliseconds(Int.random(in: 50...250) * attempt))
      attempt += 1
    }
  }

  private nonisolated func logIn(
    _ connection: OpenSSHConnection, timeout: Duration
  ) async -> ForgeError? {
    await takeSlot()
    return await withTaskGroup { group in
      group.addTask {
        try? await Task.sleep(for: Self.patience)
        await self.releaseSlot()
      }
      defer { group.cancelAll() }
      do throws(ForgeError) {
        _ = try await connection.perform("true", limit: 1 << 16, timeout: timeout)
        return nil
      } catch {
        return error.category == .timeout
          ? SSHErrors.connectTimedOut(connection.endpoint, timeout, during: "connecting") : error
      }
    }
  }

  private func takeSlot() async {
    if slots > 0 { slots -= 1 } else { await withCheckedContinuation { waiting.append($0) } }
  }

  private func releaseSlot() {
    if waiting.isEmpty { slots += 1 } else { waiting.removeFirst().resume() }
  }
}
