import ForgeEvents
import ForgeModel
package import ForgePlanning

/// The kept disks of a cluster as a JSON value, schema 1.
package struct KeptDisksRecord: Encodable, Sendable {
  package struct Disk: Codable, Sendable {
    package var name: String
    package var pool: String
    /// Absent with only one.
    package var hypervisor: String?
    package var node: String
    package var generation: Int
    /// `system disk`, or `data disk` with its mount point if that is known.
    package var origin: String
    /// The virtual size, and the space on the host.
    package var size: Int64
    package var used: Int64
    /// When it was last written, ISO 8601 in UTC; absent if libvirt does not say.
    package var modified: String?
    /// For a copy that a migration left: the hypervisor of the VM.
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
    /// Absent with only one.
    package var hypervisor: String?
    package var used: Int64

    enum CodingKeys: String, CodingKey { case name, pool, hypervisor, used = "used_bytes" }
  }

  /// The version of this form.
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
