package import ForgeModel
import ForgeSupport

/// One part of restoring a backup on a node.
package struct RestoreRequest: Hashable, Sendable {
  /// In their order.
  package enum Part: String, CaseIterable, Sendable {
    /// In a rebuild, stops a survivor's services, also across reboots; notes its last zxid.
    case fenceSource = "fence_source"
    /// In a rebuild, keeps the databases of a new master from starting once they are installed.
    case fenceTarget = "fence_target"
    /// Verifies that there is space for the archive and its content.
    case space
    /// Unpacks the archive next to the data in use, with no session and these masters as members.
    case stage
    /// Stops ZooKeeper, etcd and their clients, also across reboots, and renames the data.
    case replace
    /// Starts them again.
    case resume
    /// Writes etcd's v2 keys back, on the first master.
    case keys
    /// Restores the IAM database, on the first master.
    case users
    /// Restarts the services that have cached the replaced data, on every master and agent.
    case clients
    /// Removes the ``RebuildState``.
    case finish
  }

  package static let archivePath = "/var/lib/dcosforge/restore.tar.gz"

  package var part: Part
  package var address: IPv4Address
  package var masters: [IPv4Address]
  package var stores = BackupStore.allCases
  /// The least epoch that ZooKeeper continues from; the same on all masters.
  package var epoch: Int64 = 0
  /// Whether the IAM database is replaced although it cannot be saved first.
  package var force = false
  /// Whether the archive is that of a surviving master; the IAM database is then emptied.
  package var rebuilds = false
  /// Whether the overlay network's log is restored too.
  package var replacesOverlay = false
  /// The archive's size, and that of its content.
  package var size = ByteCount(bytes: 0)
  package var unpacked = ByteCount(bytes: 0)

  package init(_ part: Part, on node: NodeSpec, of spec: ClusterSpec) {
    self.part = part
    address = node.address
    masters = spec.nodes(.master).map(\.address)
  }
}

/// What a master records of an unfinished rebuild.
package enum RebuildState: String, Codable, Sendable {
  /// It has survived, and is stopped.
  case source
  /// It is new, and has yet to get the survivor's data.
  case target
  /// All masters have staged those data, and this one has begun to put them in place.
  case committed
}

/// What ``NodeTask/restore(_:)`` did.
package struct RestoreReport: Codable, Hashable, Sendable {
  /// Where the data that it replaced are on the node; empty if it replaced none.
  package var kept: String
  /// What else there is to say; may be empty.
  package var note = ""

  package init(kept: String) { self.kept = kept }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "restoring the backup"
    let name = node.description
    self = try NodeReport(result, of: action, on: name).record("restore", of: action, on: name)
    kept = kept.shortened(to: 400)
    note = note.shortened(to: 200)
  }

  /// The output of a script that did this.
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
