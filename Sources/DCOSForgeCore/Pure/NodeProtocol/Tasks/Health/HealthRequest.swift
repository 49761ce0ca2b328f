package import ForgeModel

/// The parameters of a health check of one node and its DC/OS components.
package struct HealthRequest: Hashable, Sendable {
  /// Another node, and the TCP ports to probe there.
  package struct Target: Hashable, Sendable {
    package var address: IPv4Address
    package var ports: [Int]

    package init(_ address: IPv4Address, ports: [Int]) {
      self.address = address
      self.ports = ports
    }
  }

  package var role: NodeRole
  /// This is the node's own address, on which Mesos and ZooKeeper listen instead of on the loopback
  /// interface.
  package var address: IPv4Address
  /// On a master, these are the addresses of the other masters.
  package var peers: [IPv4Address]
  package var targets: [Target] = []
  /// The bootstrap node's web server listens on this port.
  package var installerPort = 80
  /// These are the node's configured name servers, to which DC/OS forwards queries for external
  /// names.
  package var resolvers: [IPv4Address]
  /// If true, DC/OS's own checks are run. Otherwise the result of their last periodic run is used,
  /// and they are run again only if that run failed.
  package var runsChecks: Bool
  /// If true, each peer is pinged until 50 replies have arrived, for at most two seconds.
  package var pingsPeers: Bool
  /// The node has this many seconds for the whole check, and omits any result that takes longer.
  package var seconds: Int

  package init(
    role: NodeRole, address: IPv4Address, peers: [IPv4Address] = [], resolvers: [IPv4Address] = [],
    runsChecks: Bool = false, pingsPeers: Bool = false, seconds: Int = 8
  ) {
    self.role = role
    self.address = address
    self.peers = peers
    self.resolvers = resolvers
    self.runsChecks = runsChecks
    self.pingsPeers = pingsPeers
    self.seconds = seconds
  }
}
