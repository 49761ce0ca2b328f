/// Contains the timeouts and limits of libssh2 connections.
package struct SSHSettings: Hashable, Sendable {
  /// An SSH keepalive request is sent after the node has been silent for this long. Values below 2
  /// seconds act as 2 seconds.
  package var keepaliveInterval: Duration = .seconds(10)
  /// The connection counts as lost after the node has been silent for this long. The default is
  /// generous, because an emulated VM under load may stall for many seconds.
  package var silenceLimit: Duration = .seconds(60)
  /// After a command is killed by a signal, its result is delayed for this long in case the
  /// connection breaks. A node that shuts down kills its commands first, and those must not be
  /// reported as results.
  package var signalGrace: Duration = .seconds(1)
  /// At most this many connections may be connecting or logging in at once. Others wait, and the
  /// wait does not count against their timeouts.
  package var handshakeLimit = 64
  /// At most this many commands run concurrently on one connection. Others wait.
  package var commandLimit = 8
  /// At most this many channels are open on one connection, including the one that is opened in
  /// advance for the next command. The default matches OpenSSH's `MaxSessions`.
  package var channelLimit = 10
  /// A connection fails if libssh2 needs more than this many bytes of memory for it. Each channel
  /// has a 2 MiB window, and data that arrives in small packets takes many times that much memory.
  package var memoryLimit = 32 << 20

  /// Creates settings that suit OpenSSH's default configuration.
  package init() {}
}
