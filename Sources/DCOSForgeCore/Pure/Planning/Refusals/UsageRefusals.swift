import ForgeModel

/// The refusals for VMs and disks that a clone, external snapshot or migration made unsafe.
struct UsageRefusals {
  let inventory: ClusterInventory

  func usageRefusal(starting vm: VM, with changes: [MachineChange] = []) -> ForgeError? {
    let written = vm.record.disks.filter { !$0.isReadOnly }.map(\.path)
    return inventory.networkUsage.refusal(starting: vm.record) ?? writeRefusal(written, by: vm)
      ?? staleCopyRefusal(vm)
      ?? (changes.contains(where: \.needsFileSystemChange) ? growthRefusal(vm) : nil)
  }

  /// Returns a refusal if a newer copy of the stopped VM's disk exists. After a migration without
  /// `--persistent`, a shutdown leaves only the definition on the source host, which refers to the
  /// outdated disk.
  private func staleCopyRefusal(_ vm: VM) -> ForgeError? {
    let files = inventory.hypervisors[vm.record.hypervisor]?.files ?? [:]
    let newer = inventory.keptDisksByNode[vm.metadata.node]?.first { copy in
      vm.record.disks.contains {
        $0.path.fileName == copy.id.name
          && (files[$0.path]?.modified ?? .max) < (copy.volume.modified ?? .min)
      }
    }
    guard let newer, vm.record.state == .shutoff else { return nil }
    return ForgeError(
      .refused, "has a newer copy of its disk", on: vm.metadata.node.description,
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
    let usage = inventory.diskUsage[vm.record.hypervisor]
    return paths.compactMap {
      usage?.refusal(writing: $0, by: vm.record.uuid, of: vm.metadata.node)
    }
    .first
  }

  private func growthRefusal(_ vm: VM) -> ForgeError? {
    guard let size = inventory.spec.node(vm.metadata.node)?.size else { return nil }
    let growing = inventory.divergedDisks(of: vm).first { disk in
      disk.data.map { !size.dataDisks.contains($0) } ?? (vm.metadata.parts[.disk] != "\(size.disk)")
    }
    return growing.map { refusal("cannot grow a disk", $0, of: vm) }
  }

  /// Returns a refusal if the VM cannot be retired safely. After an external snapshot or a move of
  /// a disk, only the domain definition records that the original volume is out of date.
  func retirementRefusal(_ vm: VM) -> ForgeError? {
    inventory.divergedDisks(of: vm).first {
      inventory.overlayVolumes(of: $0).count < $0.files.count
    }
    .map { refusal("cannot keep a disk", $0, of: vm) }
      ?? inventory.networkUsage.duplicateRefusal(vm.metadata.node)
  }

  func refusal(_ summary: String, _ disk: DivergedDisk, of vm: VM) -> ForgeError {
    let path =
      inventory.diskUsage[disk.volume.hypervisor]?.path(of: disk.volume) ?? disk.volume.name
    return ForgeError(
      .refused, summary + " that has an external snapshot or was moved", on: "\(vm.metadata.node)",
      observed: "\(vm.record.location) writes to \(disk.files[0]), not to \(path)",
      next: [.revert()]
        + (writeRefusal([path], by: vm)?.next ?? [.external(.restoreVolume, "move the disk back")]))
  }

  func erasureRefusals(_ steps: [PlannedStep], besides own: Set<String>? = nil) -> [ForgeError] {
    let erasedNames = Set(steps.flatMap(\.erasedDisks).map(\.name))
    let copies = Set(inventory.keptDisks.filter { $0.supersededOn != nil }.map(\.id))
    return steps.flatMap(\.losses).compactMap { loss in
      guard let disk = loss.erasedDisk, let found = inventory.hypervisors[disk.hypervisor] else {
        return nil
      }
      if disk.pool != inventory.blueprint.identity.poolName, found.dataPools[disk.pool] == nil,
        found.pools.contains(where: { $0.name == disk.pool })
      {
        return .inactivePool(disk.pool, at: inventory.spec.uri(of: disk.hypervisor))
      }
      let node = Set([loss.key.node.flatMap(inventory.vm)?.record.uuid].compactMap(\.self))
      let own = (own ?? node).union(copies.contains(disk) ? node : [])
      // Check every hypervisor for users of the disk, because hypervisors may share a pool. The
      // digest in the volume's name identifies the disk on any of them.
      let hosts =
        inventory.blueprint.identity.owner(of: disk.name) == nil
        ? [disk.hypervisor] : inventory.diskUsage.keys.sorted()
      return hosts.compactMap {
        inventory.diskUsage[$0]?.refusal(erasing: disk, besides: own, with: erasedNames)
      }
      .first
    }
  }
}
