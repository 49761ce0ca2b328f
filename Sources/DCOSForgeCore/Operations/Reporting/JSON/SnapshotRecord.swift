import ForgeEvents
import ForgeModel
package import ForgePlanning

package struct SnapshotsRecord: Encodable, Sendable {
  package struct Snapshot: Encodable, Sendable {
    package var name: String
    /// The creation time, in ISO 8601 format in UTC.
    package var made: String
    package var nodes: [String]
    /// The nodes that the snapshot lacks. It cannot be restored unless there are none.
    package var missing: [String]
  }

  package var schema = 1
  package var cluster: String
  /// The snapshots, oldest first.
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
