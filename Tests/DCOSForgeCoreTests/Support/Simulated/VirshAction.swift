import HeapModule

@testable import ForgeModel
@testable import ForgeWorld

/// A change that an operator can make to a VM with libvirt's own tools.
enum VirshAction: CaseIterable, Sendable {
  /// An external snapshot, which puts a qcow2 overlay on each disk.
  case snapshot
  case snapshotAndUndefine
  case save
  /// `virsh migrate --persistent --copy-storage-all`, after which the VM loses power. With only one
  /// hypervisor, no copy is left behind.
  case migrate
  case migrateAndUndefine
  /// A migration as in `docs/hosts.md`, to the first other hypervisor that has the pool.
  case move
  /// A clone that runs while the VM is off.
  case clone
}

extension SimulatedWorld {
  private static let overlaySuffix = ".overlay"

  mutating func perform(_ action: VirshAction, on domain: Domain, clone uuid: String) {
    guard let disk = domain.disk else { return }
    switch action {
    case .snapshot, .snapshotAndUndefine: addOverlays(to: domain.record)
    case .save:
      domains[domain.record.uuid]?.record.state = .saved
      membershipChanged()
    case .migrate, .migrateAndUndefine:
      powerOff(disk)
      leaveCopy(of: domain.record, isDefined: action == .migrate)
    case .move:
      let others = pools.values.filter {
        $0.definition.name == domain.definition?.pool && $0.hypervisor != domain.record.hypervisor
      }
      if let target = others.map(\.hypervisor).min() { migrate(domain, to: target) }
    case .clone:
      powerOff(disk)
      var clone = domain.record
      clone.name = clone.name + "-clone"
      clone.uuid = uuid
      clone.disks = []
      domains[uuid] = Domain(record: clone)
    }
    guard action == .snapshotAndUndefine || action == .migrateAndUndefine else { return }
    powerOff(disk)
    markNonexistent(disk)
    domains[domain.record.uuid] = nil
  }

  private mutating func addOverlays(to vm: DomainRecord) {
    for (index, disk) in vm.disks.enumerated() {
      let name = disk.path.fileName
      for (key, pool) in pools where pool.hypervisor == vm.hypervisor {
        guard var overlay = pool.volumes[name] else { continue }
        overlay.definition.name = name + Self.overlaySuffix
        overlay.definition.backing = name
        pools[key]?.volumes[overlay.definition.name] = overlay
        domains[vm.uuid]?.record.disks[index].path += Self.overlaySuffix
      }
    }
  }

  /// Migrates a running VM as described in `docs/hosts.md`. An aborted migration leaves only its
  /// volumes on the target. libvirt refuses to migrate a VM that has snapshots, and does not copy
  /// the autostart setting (`qemu_migration.c`).
  mutating func migrate(_ domain: Domain, to target: String, isAborted: Bool = false) {
    let vm = domain.record
    guard vm.state.isOn, snapshots[vm.uuid, default: []].isEmpty, let old = domain.disk else {
      return
    }
    var moved = domain
    moved.record.hypervisor = target
    moved.record.autostarts = false
    let names = vm.disks.map(\.path.fileName)
    for (source, pool) in pools where pool.hypervisor == vm.hypervisor {
      let key = Self.key(pool.definition.uuid, on: target)
      for (name, volume) in pool.volumes
      where names.contains(name) || name == domain.definition?.seedVolume {
        var there =
          pools[key] ?? Pool(definition: pool.definition, hypervisor: target, isActive: true)
        var original = volume
        var copy = volume
        let written = volume.modified ?? 0
        original.modified = written
        original.isOutdated = !isAborted
        copy.modified = written + 1
        copy.isOutdated = isAborted
        copy.definition.backing = nil
        there.volumes[name] = copy
        pools[key] = there
        pools[source]?.volumes[name] = original
        if let index = names.firstIndex(of: name) {
          moved.record.disks[index].path = "\(there.definition.path)/\(name)"
        }
      }
    }
    guard !isAborted, let new = moved.disk else { return }
    domains[vm.uuid] = moved
    moveMachine(from: old, to: new)
  }

  /// Moves a running node and its scheduled events to another disk, as a migration does.
  private mutating func moveMachine(from old: String, to new: String) {
    guard var node = machines.removeValue(forKey: old) else { return }
    node.disk = new
    add(node)
    startingDisks.insert(new)
    ensemble.admitted = ensemble.admitted.mapValues { ($0.disk == old ? new : $0.disk, $0.number) }
    agenda = Heap(
      agenda.unordered.map { alarm in
        var alarm = alarm
        if alarm.disk == old { alarm.disk = new }
        return alarm
      })
  }

  /// Leaves outdated copies of the VM's disks, and perhaps its definition, on another hypervisor.
  private mutating func leaveCopy(of vm: DomainRecord, isDefined: Bool) {
    guard let name = vm.diskName, let own = pools.values.first(where: { $0.volumes[name] != nil }),
      let source = pools.filter({
        $0.value.definition.uuid == own.definition.uuid && $0.value.hypervisor != vm.hypervisor
      }).min(by: { $0.key < $1.key })
    else { return }
    for name in vm.disks.map(\.path.fileName) {
      pools[source.key]?.volumes[name] = own.volumes[name]
      pools[source.key]?.volumes[name]?.isOutdated = true
    }
    var definition = vm
    definition.hypervisor = source.value.hypervisor
    definition.state = .shutoff
    if isDefined { migrationLeftovers.append(definition) }
  }

  /// Commits external snapshots and removes outdated copies, as dcosforge's remedies advise.
  mutating func cleanUpAfterVirsh() {
    migrationLeftovers = []
    for (key, pool) in pools {
      pools[key]?.volumes = pool.volumes.filter {
        !$0.value.isOutdated && !$0.key.hasSuffix(Self.overlaySuffix)
      }
    }
    for vm in domains.values.map(\.record) {
      for (index, disk) in vm.disks.enumerated() where disk.path.hasSuffix(Self.overlaySuffix) {
        domains[vm.uuid]?.record.disks[index].path.removeLast(Self.overlaySuffix.count)
      }
    }
  }
}
