import ForgeKeys
package import ForgeModel
package import ForgePorts
import Glibc

/// Reaches the nodes of an imported cluster with the operator's own `ssh`, so that their agent,
/// keys, certificates, jump hosts and known_hosts apply.
package struct OpenSSHShell: RemoteShell {
  private let directory: String
  private let queue = LoginQueue()
  private let refused: RefusedLogins

  /// `directory` holds the control sockets.
  package init(directory: String = "/tmp/dcosforge-\(getuid())") {
    self.init(directory: directory, refused: RefusedLogins())
  }

  init(directory: String, refused: RefusedLogins) {
    self.directory = directory
    self.refused = refused
  }

  /// Starts nothing: a login of its own would cost each node a second `ssh`.
  package func connect(
    to endpoint: NodeEndpoint, timeout: Duration
  ) async throws(ForgeError) -> any NodeConnection {
    // Somebody else's directory may hold somebody else's connection.
    try PrivateFile.makeDirectory(directory)
    return OpenSSHConnection(
      endpoint, socketsIn: directory, connectTimeout: timeout, queue: queue, refused: refused)
  }
}
