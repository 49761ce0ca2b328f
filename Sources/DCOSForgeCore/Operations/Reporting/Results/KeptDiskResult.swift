import ForgeEvents
import ForgeModel
package import ForgePlanning
import ForgeSupport

package struct KeptDiskResult: PrintedResult {
  private let cluster: String
  private let disks: [KeptDisk]
  private let layers: [UnusedLayer]

  package init(cluster: String, _ disks: [KeptDisk], layers: [UnusedLayer] = []) {
    self.cluster = cluster
    self.disks = disks
    self.layers = layers
  }

  package var record: KeptDisksRecord { KeptDisksRecord(cluster: cluster, disks, layers: layers) }

  package var lines: [String] { diskLines + layerLines }

  private var layerLines: [String] {
    guard !layers.isEmpty else { return [] }
    var table = Table(header: ["UNUSED LAYER", "USED", "POOL"])
    for layer in layers {
      let host = layer.id.hypervisor.isEmpty ? "" : " on \(layer.id.hypervisor)"
      table.add([layer.id.name, "\(layer.volume.allocation.rounded)", layer.id.pool + host])
    }
    return [""] + table.lines
      + ["A layer may still back a copy of a disk that is outside its pool."]
  }

  private var diskLines: [String] {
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
    let undoHints = disks.compactMap { disk in
      disk.undo?.command.map { "To return \(disk.node) to \(disk.id.name): \($0)" }
    }
    return table.lines + (undoHints.isEmpty ? [] : [""] + undoHints)
  }
}
