package import ForgeModel
import ForgeSupport

/// A disk of the cluster that none of its VMs has.
package struct KeptDisk: Hashable, Sendable {
  package let id: VolumeID
  package let node: NodeName
  package let generation: Int
  /// `system disk`, or `data disk` with its mount point if that is a usual one.
  package let purpose: String
  package var volume: VolumeRecord

  /// The volume's name, purpose and size.
  package var detail: String { "kept \(purpose) \(id.name) (\(volume.capacity.rounded))" }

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
    let attached = Set(owned(among: found.domains).flatMap(disks).map(\.id))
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
    of vm: (record: DomainRecord, mark: OwnershipMark)
  ) -> [(id: VolumeID, detail: String)] {
    let (host, mark) = (vm.record.hypervisor, vm.mark)
    let names = volumes(of: mark.node, generation: mark.generation)
    let system = VolumeID(volumes(of: vm).disk, in: poolName, on: host)
    return [(system, "system disk" + (mark.parts[.disk].map { " (\($0))" } ?? ""))]
      + mark.dataDisks.map { disk in
        (
          VolumeID(names.name(of: disk), in: disk.pool ?? poolName, on: host),
          "data disk \(disk.mount) (\(disk.size))" + (disk.pool.map { " in pool \($0)" } ?? "")
        )
      }
  }

  /// Why a volume must not be erased; nil if no domain but these uses it.
  ///
  /// A digest in the name identifies the file under any path. Other names need their `directory`.
  package func useRefusal(
    of volume: String, in directory: String?, by users: [DiskUser], besides own: Set<String>
  ) -> ForgeError? {
    let isUnique = owner(of: volume) != nil
    let path = directory.map { ($0 + "/" + volume).split(separator: "/") }
    for user in users where !own.contains(user.uuid) {
      let used = user.paths.sorted().first {
        $0.fileName == volume && (isUnique || path == nil || $0.split(separator: "/") == path)
      }
      guard let used else { continue }
      return ForgeError(
        .refused, "uses a volume that would be erased", on: "domain \(user.name)",
        observed: "\(used) is one of its disks, or backs one",
        advice: "detach the disk from that domain, or undefine it; if a newer dcosforge created "
          + "it, use that version", disposition: .final)
    }
    return nil
  }
}
