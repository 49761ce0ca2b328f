import ForgeEvents
import ForgeModel
package import ForgePlanning
import ForgeSupport

package struct SnapshotResult: PrintedResult {
  private let cluster: String
  private let snapshots: [SnapshotCatalog.Snapshot]

  package init(cluster: String, _ snapshots: [SnapshotCatalog.Snapshot]) {
    self.cluster = cluster
    self.snapshots = snapshots
  }

  package var record: SnapshotsRecord { SnapshotsRecord(cluster: cluster, snapshots) }

  package var lines: [String] {
    guard !snapshots.isEmpty else { return ["\(cluster): no snapshots"] }
    var table = Table(header: ["NAME", "CREATED", "NODES"])
    for snapshot in snapshots {
      let missing = snapshot.missing.map(\.description).joined(separator: ", ")
      table.add([
        snapshot.name, EventRecord.iso(snapshot.made * 1000),
        missing.isEmpty ? "all \(snapshot.nodes.count)" : "missing \(missing)",
      ])
    }
    return table.lines
  }
}
