package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// A disk that belongs to the cluster, but is not attached to any of its VMs.
package struct KeptDisk: Hashable, Sendable {
  package let id: VolumeID
  package let node: NodeName
  package let generation: Int
  /// The text `system disk`, or `data disk` followed by the mount point if that is known.
  package let purpose: String
  package var volume: VolumeRecord
  /// The last metadata of the disk's VM.
  package var metadata: VMMetadata?
  /// The record of the persistent volumes on the disks of that VM, if the pool has one.
  package var volumes: KeptVolumes?
  /// The address and SSH keys in the seed image of the disk's VM. They are read only if no metadata
  /// is stored with the disk, as with dcosforge 0.1.0 and earlier.
  package var seed: SeedIdentity?
  /// The command that would return the node to this disk unharmed. Only `dcosforge disks` sets it.
  package var undo: Remedy?
  /// The hypervisor with the VM's current disk, if this is an outdated copy, as after a migration.
  package var supersededOn: String?

  package var detail: String {
    "kept \(purpose) \(id.name) (\(volume.capacity.rounded))"
      + (supersededOn.map { " on \(id.hypervisor); the VM has its own on \($0)" } ?? "")
  }

  var isSystemDisk: Bool { !id.name.contains(".data-") }

  var isLeftByWipe: Bool { metadata?.isBeingWiped == true }

  var isOfGoneAgent: Bool { metadata?.has(.gone) == true }

  /// Whether the disk's VM was replaced before it had joined the cluster. A first VM that was
  /// replaced before its installation had ended, and that Mesos never listed, counts too.
  var hasNeverServed: Bool {
    guard let metadata else { return false }
    return metadata.hasNeverJoined
      || metadata.replacedDisk == nil && metadata.agentID == nil
        && metadata.awaitsInstallation && metadata.isPendingReplacement
  }

  var wasReplacedAsBroken: Bool {
    metadata?.lifecycle.replacement.map { !$0.isWipe && !$0.lackedSystemDisk } == true
  }

  package var erasure: Loss { Loss(.erase, .disk(id), of: node, detail) }
}

extension [KeptDisk] {
  /// A summary such as `2 kept disks take 1.2 GiB`.
  package var summary: String? {
    guard !isEmpty else { return nil }
    let space = ByteCount(bytes: reduce(0) { $0 + $1.volume.allocation.bytes })
    return "\(count.of("kept disk")) \(count == 1 ? "takes" : "take") \(space.rounded)"
  }
}

extension ClusterIdentity {
  /// Returns the kept disks on a hypervisor, without their sizes and modification times.
  package func keptDisks(on hypervisor: String, _ found: ObservedHypervisor) -> [KeptDisk] {
    let vms = owned(among: found.domains)
    let attached = Set(vms.flatMap(disks).map(\.id))
    let own = found.poolContents?.volumes ?? []
    let plain = Set(plainVolumes(among: own, domains: found.domains))
    // Outside the cluster's own pool, only data disks are considered, because a file there with a
    // system disk's name is someone's copy.
    let volumes =
      own.map { VolumeID($0, in: poolName, on: hypervisor) }
      + found.dataPools.sorted { $0.key < $1.key }.flatMap { pool, names in
        names.filter { $0.contains(".data-") }.sorted()
          .map { VolumeID($0, in: pool, on: hypervisor) }
      }
    return volumes.compactMap { id in
      guard id.name.hasSuffix(".qcow2"), !attached.contains(id),
        let (node, generation) = origin(of: id.name, isPlain: plain.contains(id.name))
      else { return nil }
      let empty = ByteCount(bytes: 0)
      return KeptDisk(
        id: id, node: node, generation: generation, purpose: purpose(of: id.name),
        volume: VolumeRecord(name: id.name, capacity: empty, allocation: empty, modified: nil))
    }
  }

  /// Describes what a volume is for. A data disk's name contains only a digest of its mount point,
  /// so the configured and the common mount points are tried.
  private func purpose(of volume: String) -> String {
    guard volume.contains(".data-") else { return "system disk" }
    let usual =
      ["dcos", "docker", "mesos"].map { "/var/lib/\($0)" }
      + (0..<DataDisk.maximumCount).map { "/dcos/volume\($0)" }
    let mount = Set(spec.nodes.flatMap(\.size.dataDisks).map(\.mount) + usual).first {
      volume.contains(DataDisk(mount: $0, size: ByteCount(bytes: 0)).serial)
    }
    return "data disk" + (mount.map { " \($0)" } ?? "")
  }

  /// Returns the disks that a VM's metadata lists, with the system disk first.
  package func disks(of vm: VM) -> [(id: VolumeID, detail: String)] {
    let host = vm.record.hypervisor
    let metadata = vm.metadata
    let names = volumes(of: metadata.node, generation: metadata.generation)
    let system = VolumeID(volumes(of: vm).disk, in: poolName, on: host)
    return [(system, "system disk" + (metadata.parts[.disk].map { " (\($0))" } ?? ""))]
      + metadata.dataDisks.map { disk in
        (
          VolumeID(names.name(of: disk), in: disk.pool ?? poolName, on: host),
          "data disk \(disk.mount) (\(disk.size))" + (disk.pool.map { " in pool \($0)" } ?? "")
        )
      }
  }
}
