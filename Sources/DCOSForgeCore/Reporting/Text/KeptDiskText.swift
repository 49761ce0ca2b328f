import ForgeEvents
import ForgeModel
package import ForgePlanning
import ForgeSupport

/// The kept disks of a cluster as a table.
package struct KeptDiskText: Sendable {
  private let cluster: String
  private let disks: [KeptDisk]

  package init(cluster: String, _ disks: [KeptDisk]) {
    self.cluster = cluster
    self.disks = disks
  }

  package var lines: [String] {
    guard !disks.isEmpty else { return ["\(cluster): no kept disks"] }
    var table = Table(header: ["NAME", "NODE", "ORIGIN", "SIZE", "USED", "LAST WRITTEN", "POOL"])
    for disk in disks {
      table.add([
        disk.id.name, disk.node.description,
        "\(disk.purpose), generation \(disk.generation)"
          + (disk.supersededOn.map { ", superseded on \($0)" } ?? ""),
        "\(disk.volume.capacity.rounded)", "\(disk.volume.allocation.rounded)",
        disk.volume.modified.map { EventRecord.iso($0 * 1000) } ?? "-",
        disk.id.pool + (disk.id.hypervisor.isEmpty ? "" : " on \(disk.id.hypervisor)"),
      ])
    }
    return table.lines
      + disks.filter { !$0.rollback.isEmpty }.flatMap { disk in
        ["", "To return \(disk.node) to generation \(disk.generation):"]
          + disk.rollback.map { "  \($0.text)" }
      }
  }
}
