/// A part of a backup that can be restored separately, named as on the command line.
package enum BackupStore: String, CaseIterable, Codable, Sendable {
  case zooKeeper = "zookeeper"
  case users, etcd, mesos

  /// Whether the data is replaced while its servers are stopped.
  package var isReplacedOffline: Bool { self == .zooKeeper || self == .etcd }

  package var name: String {
    switch self {
    case .zooKeeper: "ZooKeeper"
    case .users: "the IAM database"
    case .etcd: "etcd"
    case .mesos: "Mesos's settings"
    }
  }
}

extension [BackupStore] {
  package var names: String { map(\.name).joined(separator: ", ") }
}
