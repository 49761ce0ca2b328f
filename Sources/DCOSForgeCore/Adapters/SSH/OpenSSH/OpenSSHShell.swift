import ForgeKeys
package import ForgeModel
package import ForgePorts
import Glibc

/// A shell that reaches the nodes of an imported cluster with the operator's own `ssh`, so that
/// their agent, keys, certificates, jump hosts and known_hosts apply.
package struct OpenSSHShell: RemoteShell {
  private let directory: String
  private let queue = LoginQueue()
  private let refused: RefusedLogins

  package init(directory: String = "/tmp/dcosforge-\(getuid())") {
    self.init(directory: directory, refused: RefusedLogins())
  }

  init(directory: String, refused: RefusedLogins) {
    self.directory = directory
    self.refused = refused
  }

  /// Returns a connection without logging in, which would cost an extra `ssh` process per node.
  package func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    // The socket directory must be private. If another user controlled it, its control socket could
    // lead to that user's SSH connection.
    try PrivateFile.makeDirectory(directory)
    return OpenSSHConnection(
      endpoint, socketsIn: directory, connectTimeout: timeout, queue: queue, refused: refused)
  }
}
