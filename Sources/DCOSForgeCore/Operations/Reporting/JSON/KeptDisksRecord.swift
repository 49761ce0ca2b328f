import ForgeEvents
import ForgeModel
package import ForgePlanning

/// Lists a cluster's kept disks (which no VM is attached to) and its unused prepared layers
/// (backing images with preinstalled software), for JSON output.
package struct KeptDisksRecord: Encodable, Sendable {
  package struct Disk: Codable, Sendable {
    package var name: String
    package var pool: String
    /// This names the hypervisor that stores the disk. The field is absent if the cluster has only
    /// one hypervisor.
    package var hypervisor: String?
    package var node: String
    package var generation: Int
    /// This is the disk's former purpose: `system disk`, or `data disk` followed by the mount point
    /// if that is known.
    package var origin: String
    /// `size` is the disk's virtual size, and `used` is the space that the disk occupies on the
    /// hypervisor. Both are in bytes.
    package var size: Int64
    package var used: Int64
    /// This is the time of the last write, in ISO 8601 format in UTC. The field is absent if
    /// libvirt does not report the time.
    package var modified: String?
    /// If a migration left this disk behind, this names the hypervisor to which the VM moved.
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

  /// Describes a prepared layer (an image with preinstalled software) that no disk in its pool uses
  /// as a backing file.
  package struct Layer: Codable, Sendable {
    package var name: String
    package var pool: String
    /// This names the hypervisor that stores the image. The field is absent if the cluster has only
    /// one hypervisor.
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
