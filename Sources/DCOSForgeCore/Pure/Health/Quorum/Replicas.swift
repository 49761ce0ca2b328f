package import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// What the masters replicate among themselves; each store has a quorum of its own.
enum ReplicatedStore: String, CaseIterable, Sendable {
  case zooKeeper = "the ZooKeeper ensemble"
  case mesosLog = "Mesos's replicated log"
  case cockroachDB = "CockroachDB"
  case etcd

  /// The ports that it needs between masters.
  var ports: [ClusterPort] {
    switch self {
    case .zooKeeper: [.zooKeeperElection, .zooKeeperQuorum, .zooKeeperClient]
    case .mesosLog: [.mesosMaster]
    case .cockroachDB: [.cockroachDB]
    case .etcd: [.etcdPeer]
    }
  }
}

/// A master's replicas of the stores other than ZooKeeper, whatever checks are ignored.
///
/// Its units say which stores it has: versions differ between masters during an upgrade.
package struct Replicas: Hashable, Sendable {
  /// Why a replica does not count toward its quorum.
  var problems: [ReplicatedStore: String] = [:]
  /// Nil if the master did not answer, or has no DC/OS.
  var isLogEmpty: Bool?
  /// Why CockroachDB's ranges are not verified to be fully replicated.
  var underReplication: String?
  /// The ports that this master cannot reach on other nodes.
  var blocked: [NodeName: [ClusterPort]] = [:]

  /// Without the problems that time may cure.
  package var pathsOnly: Replicas { Replicas(blocked: blocked) }

  /// Those of a master whose wipe is committed, which cannot be asked: its host key is replaced.
  ///
  /// Its log may have been empty at the commit point, and must not block the wipe halfway.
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
  /// A running master goes on voting after its files were deleted.
  fileprivate var isLogEmpty: Bool? {
    guard installation.state == "installed" else { return nil }
    return hasEmptyReplica && masterMetrics?.isLogRecovered != true
  }
}

extension HealthComponent {
  /// The components that make a master part of a quorum; an upgrade checks them even if the cluster
  /// file ignores them.
  package static let quorum: [HealthComponent] = [.exhibitor, .mesosMaster]
}

extension ClusterHealth {
  package var replicas: [NodeName: Replicas] {
    nodes.reduce(into: [:]) { $0[$1.node] = $1.replicas }
  }

  /// The first problem of these components on a master, or of its ZooKeeper; nil if there is none.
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
    // CockroachDB and etcd have quorums too, which cannot be ignored either.
    let database = components.contains(.otherUnits) ? replicas?.databaseProblem : nil
    return unhealthy?.evidence ?? database ?? (zooKeeper == nil ? "ZooKeeper is not serving" : nil)
  }
}
