import ForgeEvents
import ForgeModel
package import ForgePlanning

/// A cluster's kept disks and unused prepared layers, for JSON output.
package struct KeptDisksRecord: Encodable, Sendable {
  package struct Disk: Codable, Sendable {
    package var name: String
    package var pool: String
    /// The disk's hypervisor, or nil if the cluster has only one.
    package var hypervisor: String?
    package var node: String
    package var generation: Int
    /// The former purpose: `system disk`, or `data disk` followed by the mount point if it is
    /// known.
    package var origin: String
    /// The virtual size in bytes. `used` is in bytes too.
    package var size: Int64
    package var used: Int64
    /// The time of the last write, in ISO 8601 format in UTC, if libvirt reports it.
    package var modified: String?
    /// The hypervisor to which the VM moved, if a migration left this disk behind.
    package var supersededOn: String?

    init(_ disk: KeptDisk) {
      name = disk.id.name
      pool = disk.id.pool
      hypervisor = disk.id.hypervisor.isEmpty ? nil : disk.id.hypervisor
      node = disk.node.description
      generation = disk.generation
      origin = disk.purpose
      size = disk.volume.capacity.bytes
      used = disk.volume.allocation.bytes
      modified = disk.volume.modified.map { EventRecord.iso($0 * 1000) }
      supersededOn = disk.supersededOn
    }

    enum CodingKeys: String, CodingKey {
      case name, pool, hypervisor, node, generation, origin, modified
      case size = "size_bytes", used = "used_bytes", supersededOn = "superseded_on"
    }
  }

  /// A prepared layer that backs no disk in its pool.
  package struct Layer: Codable, Sendable {
    package var name: String
    package var pool: String
    /// The layer's hypervisor, or nil if the cluster has only one.
    package var hypervisor: String?
    package var used: Int64

    enum CodingKeys: String, CodingKey { case name, pool, hypervisor, used = "used_bytes" }
  }

  package var schema = 1
  package var cluster: String
  package var disks: [Disk]
  package var layers: [Layer]

  package init(cluster: String, _ disks: [KeptDisk], layers: [UnusedLayer] = []) {
    self.layers = layers.map { layer in
      Layer(
        name: layer.id.name, pool: layer.id.pool,
        hypervisor: layer.id.hypervisor.isEmpty ? nil : layer.id.hypervisor,
        used: layer.volume.allocation.bytes)
    }
    self.cluster = cluster
    self.disks = disks.map(Disk.init)
  }
}
