package import ForgeModel

/// A node's time sources, and the network to which it serves time.
package struct TimeSettings: Hashable, Sendable {
  /// The names or addresses of the NTP servers, or none to keep the image's configuration.
  package var servers: [String]
  package var clientNetwork: IPv4Network?

  package init(servers: [String], clientNetwork: IPv4Network? = nil) {
    self.servers = servers
    self.clientNetwork = clientNetwork
  }
}
