/// The timeouts and limits of libssh2 connections.
package struct SSHSettings: Hashable, Sendable {
  /// The silence after which a keepalive is sent. Values below 2 seconds act as 2 seconds.
  package var keepaliveInterval: Duration = .seconds(10)
  /// The silence after which the connection counts as lost. The default is generous, because an
  /// emulated VM under load may stall for many seconds.
  package var silenceLimit: Duration = .seconds(60)
  /// The time to wait for the connection to break after a signal kills a command. A node that shuts
  /// down kills its commands first, and those must not be reported as results.
  package var signalGrace: Duration = .seconds(1)
  /// The most connections that connect or log in at once. Waiting does not count toward timeouts.
  package var handshakeLimit = 64
  /// The most commands that run at once on one connection. Others wait.
  package var commandLimit = 8
  /// The most channels on one connection, including the spare one for the next command. The default
  /// matches OpenSSH's `MaxSessions`.
  package var channelLimit = 10
  /// The most bytes that libssh2 may use for a connection before it fails. Each channel has a 2 MiB
  /// window, and data that arrives in small packets takes many times that much memory.
  package var memoryLimit = 32 << 20

  /// Creates settings that suit OpenSSH's default configuration.
  package init() {}
}
