import ForgeDCOS
package import ForgeModel

package struct HealthRequest: Hashable, Sendable {
  package struct Target: Hashable, Sendable {
    package var address: IPv4Address
    package var ports: [Int]

    package init(_ address: IPv4Address, ports: [Int]) {
      self.address = address
      self.ports = ports
    }
  }

  package var role: NodeRole
  /// The node's own address, on which Mesos and ZooKeeper listen instead of on loopback.
  package var address: IPv4Address
  /// The addresses of the other masters, if the node is a master.
  package var peers: [IPv4Address]
  package var targets: [Target] = []
  /// The port of the bootstrap node's web server.
  package var installerPort = 80
  /// The name servers to which DC/OS forwards queries for external names.
  package var resolvers: [IPv4Address]
  /// Whether to run DC/OS's own checks. Otherwise the result of their last periodic run is used,
  /// and they run again only if it failed.
  package var runsChecks: Bool
  /// Whether to ping each peer until 50 replies have arrived, for at most two seconds.
  package var pingsPeers: Bool
  /// The account whose authorized keys are read, if any.
  package var account: String?
  /// The time for the whole check. The node omits any result that takes longer.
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

extension HealthRequest: NodeTask {
  package typealias Report = HealthReport
  package static let name = "read-health"
  package var action: String { "checking health" }
  package var outputLimit: Int { NodeReport.largeLimit }

  /// Without its comments, which are a third of a script that every check sends to every node.
  private static let body = NodeScript.body(of: name).utf8
    .split(separator: 0x0A, omittingEmptySubsequences: false)
    .filter { !$0.drop { $0 == 0x20 }.starts(with: "# ".utf8) }
    .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n")

  package var script: String { variables.text + Self.body }

  package var variables: ScriptVariables {
    let probes = HealthProbe.list(for: self)
    let ports = targets.flatMap { target in target.ports.map { "\(target.address)/\($0)" } }
    return [
      "address": address, "member": role != .bootstrap, "zookeeper": role == .master,
      "neighbours": !role.isAgent, "account": account, "limit": seconds, "peers": peers,
      "hang_seconds": HealthProbe.hangSeconds, "targets": ports, "resolvers": resolvers,
      "timed_units": HealthComponent.clock.units(for: role), "runs_checks": runsChecks,
      "pings_peers": pingsPeers, "units": HealthProbe.hostUnits, "paths": HealthProbe.paths,
      "probe_names": probes.map(\.kind.rawValue), "probe_urls": probes.map(\.url),
      "probe_accepts": probes.map(\.kind.accept), "probe_fields": probes.map(\.kind.fields),
    ]
  }
}
