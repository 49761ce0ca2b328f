package import ForgeModel
import ForgeSupport

/// A request for one phase of restoring a backup on a node.
package struct RestoreRequest: Hashable, Sendable {
  /// The phases of a restore, in the order in which they run.
  package enum Part: String, CaseIterable, Sendable {
    /// When lost masters are recreated from a surviving master's data, this phase stops the
    /// survivor's services, keeps them stopped across reboots, and records its last zxid.
    case fenceSource = "fence_source"
    /// When lost masters are recreated from a surviving master's data, this phase keeps a new
    /// master's databases from starting once they are installed.
    case fenceTarget = "fence_target"
    /// Verifies that the node has disk space for the backup archive and its unpacked content.
    case space
    /// Unpacks the archive next to the live data. In the unpacked ZooKeeper data, it closes all
    /// sessions and sets the member lists of CockroachDB and etcd for the current masters.
    case stage
    /// Stops ZooKeeper, etcd and their clients, keeps them stopped across reboots, and swaps in the
    /// unpacked backup data by renaming.
    case replace
    /// Starts the services that the restore stopped in order to replace their data.
    case resume
    /// Writes the backup's etcd v2 keys back into etcd, on the first master only.
    case keys
    /// Restores the IAM database, on the first master only.
    case users
    /// Restarts the services on every master and agent that have cached data from before the
    /// restore.
    case clients
    /// Removes the master's record that lost masters are being recreated from a survivor's data,
    /// which marks that recovery as finished.
    case finish
  }

  package static let archivePath = "/var/lib/dcosforge/restore.tar.gz"

  package var part: Part
  package var address: IPv4Address
  package var masters: [IPv4Address]
  package var stores = BackupStore.allCases
  /// After the restore, ZooKeeper continues from at least this epoch, which must be the same on all
  /// masters.
  package var epoch: Int64 = 0
  /// If true, the IAM database is replaced even if its current content cannot be saved beforehand.
  package var force = false
  /// If true, lost masters are being recreated, so the archive comes from a surviving master rather
  /// than a backup, and the IAM database is emptied.
  package var rebuilds = false
  /// If true, the overlay network's replicated log is restored too.
  package var replacesOverlay = false
  /// `size` is the size of the backup archive, and `unpacked` is the size of its content.
  package var size = ByteCount(bytes: 0)
  package var unpacked = ByteCount(bytes: 0)

  package init(_ part: Part, on node: NodeSpec, of spec: ClusterSpec) {
    self.part = part
    address = node.address
    masters = spec.nodes(.master).map(\.address)
  }
}

/// The role that a master records for itself while lost masters are being recreated from the data
/// of a surviving master.
package enum RebuildState: String, Codable, Sendable {
  /// This master survived and supplies the data for recreating the other masters, so its services
  /// are stopped.
  case source
  /// This master is being recreated, and has not received the surviving master's data yet.
  case target
  /// While lost masters are recreated, this means that all masters have unpacked the surviving
  /// master's data, and that this master has started to swap it in.
  case committed
}

package struct RestoreReport: Codable, Hashable, Sendable {
  /// This is where the node keeps the data that the restore replaced, or empty if it replaced none.
  package var kept: String
  /// This is an additional message about the restore for the operator, and may be empty.
  package var note = ""

  package init(kept: String) { self.kept = kept }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "restoring the backup"
    let name = node.description
    self = try NodeReport(result, of: action, on: name).record("restore", of: action, on: name)
    kept = kept.shortened(to: 400)
    note = note.shortened(to: 200)
  }

  /// This is what the restore script would print on a node to produce this report.
  package var text: String { NodeReport.line("restore", self) + NodeReport.end }
}

extension NodeScript {
  static func restore(_ request: RestoreRequest) -> NodeScript {
    func flag(_ isSet: Bool) -> Value { .text(isSet ? "1" : "0") }
    let program: [UInt8] =
      switch request.part {
      case .fenceSource, .stage: PackageResources.detach_zookeeper_py
      case .keys: PackageResources.put_etcd_keys_py
      case .space, .replace, .resume, .users, .clients, .fenceTarget, .finish: []
      }
    return NodeScript(
      [
        ("part", .text(request.part.rawValue)), ("archive", .text(RestoreRequest.archivePath)),
        ("size", .text("\(request.size.bytes >> 10)")),
        ("unpacked", .text("\(request.unpacked.bytes >> 10)")),
        ("address", .text("\(request.address)")),
        ("masters", .list(request.masters.map(\.description))),
        ("with_zookeeper", flag(request.stores.contains(.zooKeeper))),
        ("with_etcd", flag(request.stores.contains(.etcd))),
        ("with_users", flag(request.stores.contains(.users) && !request.rebuilds)),
        ("rebuilds", flag(request.rebuilds)), ("with_overlay", flag(request.replacesOverlay)),
        ("epoch", .text("\(request.epoch)")), ("force", flag(request.force)),
        ("program", .text(String(decoding: program, as: UTF8.self))),
      ],
      files: [
        PackageResources.dcos_sh, PackageResources.mesos_sh, PackageResources.stores_sh,
        PackageResources.restore_sh,
      ])
  }
}
