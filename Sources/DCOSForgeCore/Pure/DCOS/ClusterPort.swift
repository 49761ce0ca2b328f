package import ForgeModel

/// A TCP port that DC/OS needs between nodes, the most important first.
///
/// Source: `gen/dcos-config.yaml` and `packages/` of dcos/dcos 1.11.13, 1.13.9 and 2.2.1. The other
/// ports of DC/OS's ports page are local, unused, or for TLS and Enterprise.
package enum ClusterPort: Int, CaseIterable, Sendable {
  case zooKeeperElection = 3888
  /// Only ZooKeeper's leader listens.
  case zooKeeperQuorum = 2888
  case mesosMaster = 5050
  case mesosAgent = 5051
  case zooKeeperClient = 2181
  /// Only Marathon's leader listens.
  case marathonDriver = 15101
  /// Only Metronome's leader listens.
  case metronomeDriver = 15201
  case etcdPeer = 2380
  case cockroachDB = 26257
  case etcdClient = 2379
  case marathon = 8080
  case metronome = 9000
  case exhibitor = 8181
  case agentRouter = 61001
  case dcosNet = 62501

  /// The ports to probe between two members of the cluster.
  package static func list(
    from source: NodeRole, to target: NodeRole, _ version: DCOSVersion
  ) -> [ClusterPort] {
    // Between agents, 5051 stands for the ports of their tasks.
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

  /// The component that listens on it.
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

  /// Its unit, if a master may lack that: before an upgrade, or by configuration.
  package var optionalUnit: String? {
    switch self {
    case .etcdPeer, .etcdClient: "dcos-etcd.service"
    case .cockroachDB: "dcos-cockroach.service"
    default: nil
    }
  }
}
