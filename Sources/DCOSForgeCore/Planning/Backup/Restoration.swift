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

  /// Everything that the backup holds.
  package init(_ backup: BackupArchive) {
    self.backup = backup
    stores = backup.stores
  }

  /// Those that are replaced while their servers are stopped.
  var offlineStores: [BackupStore] { stores.filter { $0 == .zooKeeper || $0 == .etcd } }

  package func request(
    _ part: RestoreRequest.Part, on node: NodeSpec, of spec: ClusterSpec
  ) -> RestoreRequest {
    var request = RestoreRequest(part, on: node, of: spec)
    (request.stores, request.force, request.epoch) = (stores, force, epoch)
    (request.size, request.unpacked) = (
      ByteCount(bytes: backup.file.content.count), backup.unpackedSize
    )
    return request
  }
}

/// What is on the agents now.
package struct AgentSurvey: Hashable, Sendable {
  package var volumes: Set<PersistentVolume> = []
  /// The IDs of the running tasks of each agent that answered.
  package var tasks: [NodeName: Set<String>] = [:]
  /// The agents whose volumes neither they nor the leading master have listed.
  package var unknown: Set<NodeName> = []

  package init() {}
}
