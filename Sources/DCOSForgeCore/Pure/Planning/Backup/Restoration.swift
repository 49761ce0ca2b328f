import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// A backup, and what the operator wants restored of it.
package struct Restoration: Hashable, Sendable {
  package var backup: BackupArchive
  package var stores: [BackupStore]
  /// Whether another cluster ID is accepted, and an IAM database that cannot be saved first.
  package var force = false
  /// Whether persistent volumes that the backup does not know may be destroyed.
  package var destroysVolumes = false
  /// The least epoch that ZooKeeper continues from.
  package var epoch: Int64 = 0
  private var rebuilds = false

  /// Everything that the backup holds.
  package init(_ backup: BackupArchive) {
    self.backup = backup
    stores = backup.stores
  }

  /// A rebuild from a surviving master, whose archive is yet to be made.
  package init(rebuilding spec: ClusterSpec) {
    var backup = BackupArchive(path: "", file: .unneeded, clusterID: "", release: "")
    backup.hasUsers = spec.dcos.version.hasBouncer
    backup.hasEtcd = spec.dcos.version.hasCalico
    self.init(backup)
    rebuilds = true
  }

  /// Clients may have seen an epoch that no master remembers, as after `wipe --all`.
  ///
  /// No ensemble has held an election in every minute since 1970.
  package static func epoch(atMilliseconds now: Int64) -> Int64 { now / 60_000 }

  /// Those that are replaced while their servers are stopped.
  var offlineStores: [BackupStore] { stores.filter { $0 == .zooKeeper || $0 == .etcd } }

  package func request(
    _ part: RestoreRequest.Part, on node: NodeSpec, of spec: ClusterSpec
  ) -> RestoreRequest {
    var request = RestoreRequest(part, on: node, of: spec)
    request.stores = stores
    request.force = force
    request.epoch = epoch
    request.size = ByteCount(bytes: backup.file.content.count)
    request.unpacked = backup.unpackedSize
    request.rebuilds = rebuilds
    return request
  }
}

/// What is on the agents now.
package struct AgentSurvey: Hashable, Sendable {
  package var volumes: Set<PersistentVolume> = []
  package var ids: Set<String> = []
  /// The IDs of the running tasks of each agent that answered.
  package var tasks: [NodeName: Set<String>] = [:]
  /// The agents whose volumes neither they nor the leading master have listed.
  package var unknown: Set<NodeName> = []

  package init() {}
}
