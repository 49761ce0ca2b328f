import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// A backup, together with the choice of what to restore from it.
package struct Restoration: Hashable, Sendable {
  package var backup: BackupArchive
  package var stores: [BackupStore]
  /// Whether to accept another cluster ID, and overwrite an IAM database that cannot be backed up.
  package var force = false
  /// Whether the restore may destroy persistent volumes that the backup does not know.
  package var destroysVolumes = false
  /// The lowest epoch (ZooKeeper's count of leader elections) with which the ensemble may resume.
  package var epoch: Int64 = 0
  private var rebuilds = false

  package init(_ backup: BackupArchive) {
    self.backup = backup
    stores = backup.stores
  }

  /// Creates a restoration that rebuilds the masters from a surviving master's data. The backup is
  /// a placeholder, because that data has not been archived yet.
  package init(rebuilding spec: ClusterSpec) {
    var backup = BackupArchive(path: "", file: .placeholder, clusterID: "", release: "")
    backup.hasUsers = spec.dcos.version.hasBouncer
    backup.hasEtcd = spec.dcos.version.hasCalico
    self.init(backup)
    rebuilds = true
  }

  /// Returns an epoch above any that a client has seen, even if all masters were wiped. It is the
  /// number of minutes since 1970, which exceeds the number of elections in any real ensemble.
  package static func epoch(atMilliseconds now: Int64) -> Int64 { now / 60_000 }

  var offlineStores: [BackupStore] { stores.filter(\.isReplacedOffline) }

  var mark: RestoreMark {
    var mark = RestoreMark(
      archive: backup.path, checksum: "\(backup.file.sum)", stores: stores, epoch: epoch)
    mark.isPartial = stores != backup.stores
    mark.force = force
    mark.destroysVolumes = destroysVolumes
    return mark
  }

  /// Returns whether an earlier run has already started the services on this backup's data, so that
  /// only the steps after that are left. Those load files that the first master must still have.
  package func isResumed(on masters: [NodeName: NodeDescription], of spec: ClusterSpec) -> Bool {
    guard spec.nodes(.master).first.flatMap({ masters[$0.name]?.restoring }) != nil else {
      return false
    }
    let begun = masters.values.compactMap(\.restoring)
    guard let earlier = begun.first(where: { $0.phase == .resumed })?.mark else { return false }
    return begun.allSatisfy { $0.mark == earlier } && earlier.checksum == mark.checksum
      && earlier.stores == stores
  }

  package func request(
    _ part: RestoreRequest.Part, on node: NodeSpec, of spec: ClusterSpec
  ) -> RestoreRequest {
    var request = RestoreRequest(part, on: node, of: spec)
    request.stores = stores
    request.mark = mark
    request.force = force
    request.epoch = epoch
    request.size = ByteCount(bytes: backup.file.content.count)
    request.unpacked = backup.unpackedSize
    request.rebuilds = rebuilds
    return request
  }
}

/// The agents' current IDs and tasks, which show what a restore would interrupt.
package struct AgentSurvey: Hashable, Sendable {
  package var ids: Set<String> = []
  /// The IDs of the running tasks of each agent that responded.
  package var tasks: [NodeName: Set<String>] = [:]

  package init() {}
}
