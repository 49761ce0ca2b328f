import ForgeModel

/// What virsh and virt-manager may have done to a VM.
extension Planner {
  /// Why an existing VM must not start, with these changes.
  func usageRefusal(starting vm: VM, with changes: [MachineChange] = []) -> ForgeError? {
    let written = vm.record.disks.filter { !$0.isReadOnly }.map(\.path)
    return networkUsage.refusal(starting: vm.record) ?? writeRefusal(written, by: vm)
      ?? staleCopyRefusal(vm)
      ?? (changes.contains(where: \.concernsDisks) ? growthRefusal(vm) : nil)
  }

  /// After a migration without `--persistent`, a shutdown leaves only the source's definition.
  private func staleCopyRefusal(_ vm: VM) -> ForgeError? {
    let files = observed.hypervisors[vm.record.hypervisor]?.files ?? [:]
    let newer = keptDisksByNode[vm.mark.node]?.first { copy in
      vm.record.disks.contains {
        $0.path.fileName == copy.id.name
          && files[$0.path]?.modified ?? .max < copy.volume.modified ?? .min
      }
    }
    guard let newer, vm.record.state == .shutoff else { return nil }
    return ForgeError(
      .refused, "has a newer copy of its disk", on: vm.mark.node.description,
      observed: "\(newer.id.name) in pool \(newer.id.pool) on \(newer.id.hypervisor) was written "
        + "after the disk of \(vm.record.location)",
      next: [
        .external(
          .removeCopy,
          "to use that copy, undefine the domain and move its disks out of their pool; "
            + "otherwise move the copy out of its pool")
      ])
  }

  func writeRefusal(_ paths: [String], by vm: VM) -> ForgeError? {
    let usage = diskUsage[vm.record.hypervisor]
    return paths.compactMap { usage?.refusal(writing: $0, by: vm.record.uuid, of: vm.mark.node) }
      .first
  }

  /// A disk of a VM that is no longer just the volume that dcosforge created for it.
  struct DivergedDisk {
    let volume: VolumeID
    /// Nil for the system disk.
    let data: DataDisk?
    /// The overlays above the volume, or the copy that has replaced it.
    let files: [String]
  }

  func divergedDisks(of vm: VM) -> [DivergedDisk] {
    let kinds: [DataDisk?] = [nil] + vm.mark.dataDisks
    return zip(blueprint.identity.disks(of: vm).map(\.id), kinds).compactMap { volume, data in
      guard let disk = data.map({ vm.record.dataDisk($0.serial) }) ?? vm.record.systemDisk,
        let path = diskUsage[volume.hypervisor]?.path(of: volume), path != volume.name,
        !disk.path.isSamePath(as: path), !vm.mark.preparesLayer
      else { return nil }
      let depth = disk.chain.firstIndex { $0.isSamePath(as: path) } ?? 1
      return DivergedDisk(volume: volume, data: data, files: Array(disk.chain.prefix(depth)))
    }
  }

  private func growthRefusal(_ vm: VM) -> ForgeError? {
    guard let size = spec.node(vm.mark.node)?.size else { return nil }
    let growing = divergedDisks(of: vm).first { disk in
      disk.data.map { !size.dataDisks.contains($0) } ?? (vm.mark.parts[.disk] != "\(size.disk)")
    }
    return growing.map { refusal("cannot grow a disk", $0, of: vm) }
  }

  /// Without its domain, nothing would say that the volume is out of date.
  func retirementRefusal(_ vm: VM) -> ForgeError? {
    divergedDisks(of: vm).first { overlayVolumes(of: $0).count < $0.files.count }
      .map { refusal("cannot keep a disk", $0, of: vm) }
      ?? networkUsage.duplicateRefusal(vm.mark.node)
  }

  func refusal(_ summary: String, _ disk: DivergedDisk, of vm: VM) -> ForgeError {
    let path = diskUsage[disk.volume.hypervisor]?.path(of: disk.volume) ?? disk.volume.name
    return ForgeError(
      .refused, summary + " that has an external snapshot or was moved", on: "\(vm.mark.node)",
      observed: "\(vm.record.location) writes to \(disk.files[0]), not to \(path)",
      next: [.revert()]
        + (writeRefusal([path], by: vm)?.next ?? [.external(.restoreVolume, "move the disk back")]))
  }

  /// The disk's overlays that are in the pool of its volume, from the top down.
  func overlayVolumes(of disk: DivergedDisk) -> [VolumeID] {
    let volume = disk.volume
    guard let usage = diskUsage[volume.hypervisor],
      usage.overlays(of: usage.path(of: volume)).contains(where: disk.files.contains)
    else { return [] }
    return disk.files.compactMap { file in
      let overlay = VolumeID(file.fileName, in: volume.pool, on: volume.hypervisor)
      return usage.path(of: overlay).isSamePath(as: file) ? overlay : nil
    }
  }
}
