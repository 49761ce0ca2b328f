import ForgeKeys
package import ForgeModel
package import ForgePorts
import Glibc

/// A shell that reaches the nodes of an imported cluster with the operator's own `ssh`, so that
/// their agent, keys, certificates, jump hosts and known_hosts apply.
package struct OpenSSHShell: RemoteShell {
  /// What tells this cluster's shared logins from those of another with the same addresses.
  private let cluster: String
  private let directory: String
  private let queue = LoginQueue()
  private let refused: RefusedLogins

  /// Creates a shell that reuses the logins of recent commands on the same cluster. Without a
  /// cluster, as during `import`, it shares none with another shell.
  package init(for spec: ClusterSpec?, directory: String = "/tmp/dcosforge-\(getuid())") {
    self.init(for: spec, directory: directory, refused: RefusedLogins())
  }

  init(for spec: ClusterSpec?, directory: String, refused: RefusedLogins) {
    cluster = spec.map { "\($0.name) \($0.imported?.clusterID ?? "")" } ?? RemoteCommand.nonce()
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
      endpoint, of: cluster, socketsIn: directory, connectTimeout: timeout, queue: queue,
      refused: refused)
  }
}
