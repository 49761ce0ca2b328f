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
  package var mark: OwnershipMark?
  /// Read only for a disk without ``mark``, as releases up to 0.1.0 kept them.
  package var seed: SeedIdentity?
  /// For the system disk of a replaced VM: the moves, one after the other, that go back to it.
  package var rollback: [Move] = []
  /// The hypervisor on which its VM has another file of this name, as after a migration.
  package var supersededOn: String?

  /// The volume's name, purpose and size.
  package var detail: String {
    "kept \(purpose) \(id.name) (\(volume.capacity.rounded))"
      + (supersededOn.map { " on \(id.hypervisor); the VM has its own on \($0)" } ?? "")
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
      let replacement = vms.first { $0.mark.node == node && $0.mark.generation == generation + 1 }
      let empty = ByteCount(bytes: 0)
      return KeptDisk(
        id: id, node: node, generation: generation, purpose: purpose(of: id.name),
        volume: VolumeRecord(name: id.name, capacity: empty, allocation: empty, modified: nil),
        rollback: id.name.contains(".data-") ? [] : replacement.map(rollback) ?? [])
    }
  }

  private func rollback(from vm: (record: DomainRecord, mark: OwnershipMark)) -> [Move] {
    // The other masters would overwrite its data, which after a rebuild may be the only copy.
    guard vm.mark.role != .master || spec.nodes(.master).count == 1 else { return [] }
    let host = spec.hypervisors.first { $0.name == vm.record.hypervisor } ?? HypervisorSpec()
    return [
      .run("stop \(vm.mark.node)"),
      .external(
        .undefineDomain, "",
        command: host.virsh(["undefine", vm.record.name, "--snapshots-metadata"])),
      .run(
        "disks delete " + disks(of: vm).map(\.id.name).joined(separator: " "),
        erasing: "the new VM's disks"), .run("adopt"), .run("up"),
    ]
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
}
