import ForgeEvents
import ForgeModel
package import ForgePlanning

/// Lists the snapshots of a cluster, for JSON output.
package struct SnapshotsRecord: Encodable, Sendable {
  package struct Snapshot: Encodable, Sendable {
    package var name: String
    /// The creation time is in ISO 8601 format, in UTC.
    package var made: String
    /// The snapshot includes the VMs of these nodes.
    package var nodes: [String]
    /// The snapshot does not include the VMs of these nodes. It cannot be restored unless this list
    /// is empty.
    package var missing: [String]
  }

  package var schema = 1
  package var cluster: String
  /// The oldest snapshot comes first.
  package var snapshots: [Snapshot]

  package init(cluster: String, _ snapshots: [SnapshotCatalog.Snapshot]) {
    self.cluster = cluster
    self.snapshots = snapshots.map {
      Snapshot(
        name: $0.name, made: EventRecord.iso($0.made * 1000),
        nodes: $0.nodes.map(\.description), missing: $0.missing.map(\.description))
    }
  }
}
