import CSSH2
package import ForgeKeys
package import ForgeModel
package import ForgePorts

/// A shell that connects to nodes with libssh2, on one thread for all connections.
package final class SSHShell: RemoteShell {
  /// A function that returns the path of a local socket forwarded to a node's sshd.
  package typealias Tunnel = @Sendable (NodeEndpoint) async throws(ForgeError) -> String

  package static var library: String {
    unsafe libssh2_version(0).map { unsafe "libssh2 " + String(cString: $0) } ?? "libssh2"
  }

  let reactor: SSHReactor
  private let tunnel: Tunnel?
  private let refused = RefusedLogins()

  /// Starts the thread for all connections, which exits once they and the shell are released.
  /// Without a `tunnel`, nodes are reached directly.
  package init(
    identity: KeyPair, settings: SSHSettings = SSHSettings(), tunnel: Tunnel? = nil
  ) throws(ForgeError) {
    self.tunnel = tunnel
    do throws(SSHLibraryError) {
      self.reactor = try SSHReactor(settings: settings, signer: identity.privateKey)
    } catch {
      throw ForgeError(
        .internalFault, "the SSH layer cannot be started", observed: error.text,
        next: [
          .external(.configureHost, "check the process and open file limits (ulimit -u, ulimit -n)")
        ])
    }
  }

  package func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    try await open(endpoint, timeout: timeout)
  }

  /// Opens an ``SSHConnection``, which can also run plain command lines.
  package func open(
    _ endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> SSHConnection {
    try await refused.admit(endpoint)
    let endpoint = try await routed(endpoint)
    let id = reactor.makeID()
    let result = await withTaskCancellationHandler {
      await reactor.connect(id, to: endpoint, timeout: timeout)
    } onCancel: {
      Task { await reactor.close(id, because: SSHErrors.cancelled(endpoint)) }
    }
    switch result {
    case .success:
      return SSHConnection(reactor: reactor, session: id, endpoint: endpoint)
    case .failure(let error):
      refused.note(endpoint, error: error)
      await reactor.forget(id)
      throw error
    }
  }

  private func routed(_ endpoint: NodeEndpoint) async throws(ForgeError) -> NodeEndpoint {
    guard let tunnel else { return endpoint }
    var endpoint = endpoint
    endpoint.socket = try await tunnel(endpoint)
    return endpoint
  }
}
