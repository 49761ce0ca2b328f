package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// A disk of the cluster that none of its VMs has.
package struct KeptDisk: Hashable, Sendable {
  package let id: VolumeID
  package let node: NodeName
  package let generation: Int
  /// `system disk`, or `data disk` with its mount point if that is a usual one.
  package let purpose: String
  package var volume: VolumeRecord
  /// The metadata that its VM had last.
  package var metadata: VMMetadata?
  /// Read only for a disk without ``metadata``, as releases up to 0.1.0 kept them.
  package var seed: SeedIdentity?
  /// Whether `wipe --undo` returns its node to it; only `disks` finds that out.
  package var canReturn = false
  /// The hypervisor on which its VM has another file of this name, as after a migration.
  package var supersededOn: String?

  /// The volume's name, purpose and size.
  package var detail: String {
    "kept \(purpose) \(id.name) (\(volume.capacity.rounded))"
      + (supersededOn.map { " on \(id.hypervisor); the VM has its own on \($0)" } ?? "")
  }

  var isSystemDisk: Bool { !id.name.contains(".data-") }

  /// Whether a `wipe` was to erase it, and was interrupted.
  var isLeftByWipe: Bool { metadata?.pending.contains(.wiping) == true }

  fileprivate var wasReplacedAsBroken: Bool {
    guard let metadata else { return false }
    return metadata.isCondemned && metadata.pending.isDisjoint(with: [.wiping, .missingDisk])
  }

  package var erasure: Loss { Loss(.erase, .disk(id), of: node, detail) }
}

extension [KeptDisk] {
  /// `2 kept disks take 1.2GiB`; nil for none.
  package var summary: String? {
    guard !isEmpty else { return nil }
    let space = ByteCount(bytes: reduce(0) { $0 + $1.volume.allocation.bytes })
    return "\(count.of("kept disk")) \(count == 1 ? "takes" : "take") \(space.rounded)"
  }
}

extension ClusterIdentity {
  /// The kept disks on a hypervisor, without their sizes and dates.
  package func keptDisks(on hypervisor: String, _ found: ObservedHypervisor) -> [KeptDisk] {
    let vms = owned(among: found.domains)
    let attached = Set(vms.flatMap(disks).map(\.id))
    let own = found.poolContents?.volumes ?? []
    let plain = Set(plainVolumes(among: own, domains: found.domains))
    // Outside the cluster's pool, a file with the name of a system disk is somebody's copy.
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

  /// The system disk to which `wipe --undo` returns a node, given its VM and its kept disks.
  package func formerSystemDisk(
    before vm: (record: DomainRecord, metadata: VMMetadata)?, among disks: [KeptDisk]
  ) -> KeptDisk? {
    func age(_ name: String, _ node: NodeName, _ generation: Int) -> (Int, Int64) {
      (generation, volumes(of: node, generation: generation).creationTime(ofSystemDisk: name) ?? 0)
    }
    func age(_ disk: KeptDisk) -> (Int, Int64) { age(disk.id.name, disk.node, disk.generation) }
    var candidates = disks.filter {
      $0.isSystemDisk && $0.supersededOn == nil && !$0.isMarkedSuperseded
    }
    if let vm {
      let current = age(volumes(of: vm).disk, vm.metadata.node, vm.metadata.generation)
      candidates.removeAll { age($0) >= current }
      // The other masters would overwrite its data, which after a rebuild may be the only copy.
      if vm.metadata.role == .master, spec.nodes(.master).count > 1 {
        candidates.removeAll { !$0.isLeftByWipe }
      }
      // A repeated undo must not go on to the disk that an earlier repair has replaced.
      candidates.removeAll(where: \.wasReplacedAsBroken)
      if vm.metadata.isReimaging { return nil }
    }
    return candidates.max { age($0) < age($1) }
  }

  /// A name holds only the digest of the mount point.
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

  /// The disks that a VM's metadata lists, its system disk first.
  package func disks(
    of vm: (record: DomainRecord, metadata: VMMetadata)
  ) -> [(id: VolumeID, detail: String)] {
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
