package import ForgeModel
import ForgeSupport

/// A request for one phase of restoring a backup on a node.
package struct RestoreRequest: Hashable, Sendable {
  /// The phases of a restore, in the order in which they run.
  package enum Part: String, CaseIterable, Sendable {
    /// The phase of a rebuild of lost masters that stops a survivor's services, keeps them stopped
    /// across reboots, and records its last zxid.
    case fenceSource = "fence_source"
    /// The phase of a rebuild that keeps a new master's databases from starting once installed.
    case fenceTarget = "fence_target"
    /// The check for disk space for the archive and its unpacked content.
    case space
    /// The writing of the ``RestoreMark``.
    case begin
    /// The phase that unpacks the archive next to the live data. In the unpacked ZooKeeper data, it
    /// closes all sessions and sets the members of CockroachDB and etcd to the current masters.
    case stage
    /// The phase that stops ZooKeeper, etcd and their clients, and keeps them stopped across
    /// reboots.
    case stop
    /// The reversal of the phases so far, which starts the services on their own data.
    case cancel
    /// The phase that swaps in the unpacked data by renaming.
    case replace
    /// The start of the services that the restore stopped.
    case resume
    /// The restore of the etcd v2 keys, on the first master only.
    case keys
    /// The restore of the IAM database, on the first master only.
    case users
    /// The restart of the services, on every master and agent, that cache data from before.
    case clients
    /// The removal of the archive, and of the master's ``RestoreMark`` or ``RebuildState``.
    case finish
  }

  package static let archivePath = "/var/lib/dcosforge/restore.tar.gz"

  package var part: Part
  package var address: IPv4Address
  package var masters: [IPv4Address]
  package var stores = BackupStore.allCases
  package var mark: RestoreMark?
  /// The lowest epoch from which ZooKeeper continues, which must be the same on all masters.
  package var epoch: Int64 = 0
  /// Whether to replace the IAM database even if its current content cannot be saved first.
  package var force = false
  /// Whether lost masters are being rebuilt, so that the archive comes from a survivor rather than
  /// a backup, and the IAM database is emptied.
  package var rebuilds = false
  /// Whether the overlay network's replicated log is restored too.
  package var replacesOverlay = false
  /// The size of the archive. `unpacked` is the size of its content.
  package var size = ByteCount(bytes: 0)
  package var unpacked = ByteCount(bytes: 0)

  package init(_ part: Part, on node: NodeSpec, of spec: ClusterSpec) {
    self.part = part
    address = node.address
    masters = spec.nodes(.master).map(\.address)
  }
}

/// The role that a master records while lost masters are rebuilt from a survivor's data.
package enum RebuildState: String, Codable, Sendable {
  /// The survivor that supplies the data, and whose services are stopped.
  case source
  /// A new master that has not received the data yet.
  case target
  /// A master that has started to swap in the data, after all masters have unpacked it.
  case committed
}

package struct RestoreReport: Hashable, SingleRecordReport {
  package static let kind = "restore"

  /// The path at which the node keeps the replaced data, or an empty string if it replaced none.
  package var kept: String
  package var note = ""

  package init(kept: String) { self.kept = kept }

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    self = try report.record(Self.kind)
    kept = kept.shortened(to: 400)
    note = note.shortened(to: 200)
  }
}

extension RestoreRequest: NodeTask {
  package typealias Report = RestoreReport
  package static let name = "restore"
  package var action: String { "restoring the backup" }

  package var variables: ScriptVariables {
    let program =
      switch part {
      case .fenceSource, .stage: NodeScript.file("detach_zookeeper.py")
      case .keys: NodeScript.file("put_etcd_keys.py")
      default: ""
      }
    return [
      "part": part.rawValue, "archive": Self.archivePath, "size": size.bytes >> 10,
      "unpacked": unpacked.bytes >> 10, "address": address, "masters": masters,
      "with_zookeeper": stores.contains(.zooKeeper), "with_etcd": stores.contains(.etcd),
      "with_users": stores.contains(.users) && !rebuilds, "rebuilds": rebuilds,
      "with_overlay": replacesOverlay, "epoch": epoch, "force": force, "mark": mark?.json,
      "program": program,
    ]
  }
}
