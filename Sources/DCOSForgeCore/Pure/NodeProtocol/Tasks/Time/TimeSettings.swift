package import ForgeModel

/// A node's time sources, and the network to which it serves time.
package struct TimeSettings: Hashable, Sendable {
  /// The NTP servers are given by name or address. If the list is empty, the node keeps the image's
  /// own configuration.
  package var servers: [String]
  /// The node serves time to this network, or to none if this is nil.
  package var clientNetwork: IPv4Network?

  package init(servers: [String], clientNetwork: IPv4Network? = nil) {
    self.servers = servers
    self.clientNetwork = clientNetwork
  }
}
