package import ForgeModel

/// A TCP port that DC/OS needs between nodes, most important first. The sources are
/// `gen/dcos-config.yaml` and `packages/` in dcos/dcos 1.11.13, 1.13.9 and 2.2.1. The other
/// documented ports are local, unused, or only for TLS and DC/OS Enterprise.
package enum ClusterPort: Int, CaseIterable, Sendable {
  case zooKeeperElection = 3888
  /// A port on which only the ZooKeeper leader listens.
  case zooKeeperQuorum = 2888
  case mesosMaster = 5050
  case mesosAgent = 5051
  case zooKeeperClient = 2181
  /// A port on which only the Marathon leader listens.
  case marathonDriver = 15101
  /// A port on which only the Metronome leader listens.
  case metronomeDriver = 15201
  case etcdPeer = 2380
  case cockroachDB = 26257
  case etcdClient = 2379
  case marathon = 8080
  case metronome = 9000
  case exhibitor = 8181
  case agentRouter = 61001
  case dcosNet = 62501

  package static func list(
    from source: NodeRole, to target: NodeRole, _ version: DCOSVersion
  ) -> [ClusterPort] {
    // Between agents, the Mesos agent's port 5051 is probed as a stand-in for the ports that tasks
    // use.
    guard target == .master else {
      return source == .master ? [.mesosAgent, .agentRouter, .dcosNet] : [.mesosAgent, .dcosNet]
    }
    var ports: [ClusterPort] = [.zooKeeperClient, .mesosMaster, .dcosNet]
    if version.hasCalico { ports.append(.etcdClient) }
    guard source == .master else { return ports }
    if version.hasCalico { ports.append(.etcdPeer) }
    if version.hasSharedDatabase { ports.append(.cockroachDB) }
    return ports + [
      .zooKeeperElection, .zooKeeperQuorum, .marathonDriver, .metronomeDriver, .marathon,
      .metronome, .exhibitor,
    ]
  }

  package var component: HealthComponent {
    switch self {
    case .zooKeeperElection, .zooKeeperQuorum, .zooKeeperClient, .exhibitor: .exhibitor
    case .mesosMaster: .mesosMaster
    case .mesosAgent: .mesosAgent
    case .marathon, .marathonDriver: .marathon
    case .metronome, .metronomeDriver: .jobs
    case .etcdPeer, .etcdClient, .cockroachDB: .otherUnits
    case .agentRouter: .agentRouter
    case .dcosNet: .dnsForwarder
    }
  }

  /// The systemd unit behind the port if a master may lack it (before an upgrade, or if disabled).
  package var optionalUnit: String? {
    switch self {
    case .etcdPeer, .etcdClient: "dcos-etcd.service"
    case .cockroachDB: "dcos-cockroach.service"
    default: nil
    }
  }
}
