import ForgeEvents
import ForgeModel
package import ForgePlanning

/// The snapshots of a cluster as a JSON value, schema 1.
package struct SnapshotsRecord: Encodable, Sendable {
  package struct Snapshot: Encodable, Sendable {
    package var name: String
    /// When it was made, ISO 8601 in UTC.
    package var made: String
    /// The nodes whose machines it holds.
    package var nodes: [String]
    /// The nodes whose machines it does not hold: it cannot be restored.
    package var missing: [String]
  }

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  /// The oldest first.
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
