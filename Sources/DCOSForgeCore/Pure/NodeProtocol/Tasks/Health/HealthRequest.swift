package import ForgeModel

/// What is asked of a node and its DC/OS components.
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

  /// The node's role.
  package var role: NodeRole
  /// The node's own address: Mesos and ZooKeeper listen there, not on the loopback.
  package var address: IPv4Address
  /// On a master, the addresses of the others.
  package var peers: [IPv4Address]
  package var targets: [Target] = []
  /// The port of the bootstrap node's web server.
  package var installerPort = 80
  /// The name servers that the node was given, to which DC/OS hands other names on.
  package var resolvers: [IPv4Address]
  /// Whether DC/OS's own checks are run; otherwise the outcome of their last run by timer counts,
  /// unless that was bad.
  package var runsChecks: Bool
  /// Whether each peer is pinged until 50 replies have come, for two seconds at most.
  package var pingsPeers: Bool
  /// How long the node may take for everything, in seconds; what takes longer is left out.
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
