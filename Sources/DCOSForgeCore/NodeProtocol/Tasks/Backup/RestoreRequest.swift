package import ForgeModel
import ForgeSupport

/// One part of restoring a backup on a master.
package struct RestoreRequest: Hashable, Sendable {
  /// In their order.
  package enum Part: String, CaseIterable, Sendable {
    /// Verifies that there is space for the archive and its content.
    case space
    /// Unpacks the archive next to the data in use.
    case stage
    /// Stops ZooKeeper, etcd and their clients, also across reboots, and renames the data.
    case replace
    /// Starts them again.
    case resume
    /// Restores the IAM database, on the first master.
    case users
  }

  package static let archivePath = "/var/lib/dcosforge/restore.tar.gz"

  package var part: Part
  package var address: IPv4Address
  package var masters: [IPv4Address]
  /// The archive's size, and that of its content.
  package var size = ByteCount(bytes: 0)
  package var unpacked = ByteCount(bytes: 0)

  package init(_ part: Part, on master: NodeSpec, of spec: ClusterSpec) {
    self.part = part
    address = master.address
    masters = spec.nodes(.master).map(\.address)
  }
}

/// What ``NodeTask/restore(_:)`` did.
package struct RestoreReport: Codable, Hashable, Sendable {
  /// Where the data that it replaced are on the node; empty if it replaced none.
  package var kept: String

  package init(kept: String) { self.kept = kept }

  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let (action, name) = ("restoring the backup", node.description)
    self = try NodeReport(result, of: action, on: name).record("restore", of: action, on: name)
    kept = kept.shortened(to: 200)
  }

  /// The output of a script that did this.
  package var text: String { NodeReport.line("restore", self) + NodeReport.end }
}

extension NodeScript {
  static func restore(_ request: RestoreRequest) -> NodeScript {
    NodeScript(
      [
        ("part", .text(request.part.rawValue)), ("archive", .text(RestoreRequest.archivePath)),
        ("size", .text("\(request.size.bytes >> 10)")),
        ("unpacked", .text("\(request.unpacked.bytes >> 10)")),
        ("address", .text("\(request.address)")),
        ("masters", .list(request.masters.map(\.description))),
      ], files: [PackageResources.restore_sh])
  }
}
