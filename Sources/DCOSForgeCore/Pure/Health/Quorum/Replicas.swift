package import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// A data store that the masters replicate among themselves, with a quorum of its own.
enum ReplicatedStore: String, CaseIterable, Sendable {
  case zooKeeper = "the ZooKeeper ensemble"
  case mesosLog = "Mesos's replicated log"
  case cockroachDB = "CockroachDB"
  case etcd

  var ports: [ClusterPort] {
    switch self {
    case .zooKeeper: [.zooKeeperElection, .zooKeeperQuorum, .zooKeeperClient]
    case .mesosLog: [.mesosMaster]
    case .cockroachDB: [.cockroachDB]
    case .etcd: [.etcdPeer]
    }
  }
}

/// The state of one master's replicas of the Mesos log, CockroachDB and etcd, regardless of ignored
/// checks. Its units determine which stores it has, because masters run different DC/OS versions
/// during an upgrade.
package struct Replicas: Hashable, Sendable {
  /// The reason for each replica that does not count toward its store's quorum.
  var problems: [ReplicatedStore: String] = [:]
  /// Whether the Mesos log is empty, or nil if the master did not respond or lacks DC/OS.
  var isLogEmpty: Bool?
  /// The reason, if any, why CockroachDB's ranges are not verified to be fully replicated.
  var underReplication: String?
  /// The ports that this master cannot reach on each other node.
  var blocked: [NodeName: [ClusterPort]] = [:]

  /// A copy with only the blocked ports, because all other problems may resolve by themselves.
  package var pathsOnly: Replicas { Replicas(blocked: blocked) }

  /// A stand-in for a master whose wipe has begun, and which cannot be queried because its host key
  /// was replaced. Its Mesos log is assumed to be empty, as it may have been when the wipe began,
  /// so that the quorum check does not block the wipe halfway.
  package static let wiped = Replicas(isLogEmpty: true)

  static let unverifiedPaths = "its paths to the other masters are not verified"

  package var isLogRecovered: Bool { problems[.mesosLog] == nil }

  var databaseProblem: String? { problems[.cockroachDB] ?? problems[.etcd] }
}

extension Replicas {
  init(_ result: Result<HealthReport, ForgeError>) {
    let reading = try? result.get()
    isLogEmpty = reading?.isLogEmpty
    guard let reading, !reading.units.isEmpty else {
      let reason = reading?.unknownUnits.map { ": \($0.seen)" } ?? ""
      for store in ReplicatedStore.allCases {
        problems[store] = "did not report its services" + reason
      }
      return
    }
    func inactive(_ unit: String) -> String? {
      reading.units[unit].flatMap { $0.active == "active" ? nil : "\(unit) is not active" }
    }
    if reading.masterMetrics?.isLogRecovered != true {
      let state = reading.inconclusive(.mesosMaster).map { "unknown: \($0.seen)" } ?? "not voting"
      problems[.mesosLog] =
        "its replica of Mesos's log is " + (isLogEmpty == true ? "empty" : state)
    }
    if reading.failures[.paths] != nil { problems[.zooKeeper] = Self.unverifiedPaths }
    problems[.cockroachDB] = inactive("dcos-cockroach.service")
    problems[.etcd] =
      inactive("dcos-etcd.service") ?? reading.etcd.flatMap { $0.state.isGood ? nil : $0.seen }
    if reading.units["dcos-cockroach.service"] != nil {
      underReplication = NodeChecks(reading: reading).failure(of: "cockroachdb_replication")
    }
  }
}

extension HealthReport {
  /// Whether the Mesos log is empty on disk and the master is not voting. A running master keeps
  /// voting after its files were deleted.
  fileprivate var isLogEmpty: Bool? {
    guard installation.state == "installed" else { return nil }
    return hasEmptyReplica && masterMetrics?.isLogRecovered != true
  }
}

extension HealthComponent {
  /// The components that a master needs to be part of a quorum. An upgrade checks them even if the
  /// cluster file ignores them.
  package static let quorum: [HealthComponent] = [.exhibitor, .mesosMaster]
}

extension ClusterHealth {
  package var replicas: [NodeName: Replicas] {
    nodes.reduce(into: [:]) { $0[$1.node] = $1.replicas }
  }

  /// Describes a master's first problem with the components or with ZooKeeper.
  package func problem(on master: NodeSpec, in components: [HealthComponent]) -> String? {
    let node = nodes.first { $0.node == master.name }
    guard let node else { return "\(master.name): was not queried" }
    return node.problem(in: components).map { "\(master.name): \($0)" }
  }
}

extension NodeHealth {
  func problem(in components: [HealthComponent]) -> String? {
    let unhealthy = components.compactMap { self[$0] }.first {
      !(HealthComponent.quorum.contains($0.component) ? $0.found : $0.state).isGood
    }
    // CockroachDB and etcd have quorums too, so their problems count even if the cluster file
    // ignores the `other-units` health check.
    let database = components.contains(.otherUnits) ? replicas?.databaseProblem : nil
    return unhealthy?.evidence ?? database ?? (zooKeeper == nil ? "ZooKeeper is not serving" : nil)
  }
}
