import ForgeModel

/// What is left of a node: its domain, its disks, and the metadata beside them.
struct NodeStorage {
  enum Domain { case undefined, off, on }

  /// A disk is `unlisted` while its pool is inactive, or looks unmounted.
  enum Presence { case present, missing, unlisted }

  struct Disk {
    let id: VolumeID
    /// Nil for the system disk.
    let data: DataDisk?
    let presence: Presence

    var purpose: String { data.map { "data disk \($0.mount)" } ?? "system disk" }
  }

  enum Outcome {
    /// Nothing is known to be missing; without a domain, one is defined over the disks.
    case intact
    /// Only QEMU still has a deleted disk open.
    case lastCopy
    /// DC/OS is installed again, over the data disks that survive.
    case newSystemDisk
    /// The system disk stays, and blank disks take the place of the missing ones.
    case newDataDisks
    /// The node begins a new generation, and any disks of the old one are kept.
    case replacement
    /// There is nothing to return to.
    case empty
  }

  let role: NodeRole
  let domain: Domain
  let system: Disk
  let data: [Disk]
  /// Of the domain, or else the copy beside the disks.
  let metadata: VMMetadata?
  /// Whether an interrupted reimage has left the agent's checkpoint in the pool, and no domain.
  var hasCheckpoint = false
  /// The paths of deleted files that a running VM still has open beneath its disks.
  var missingBacking: [(path: String, of: VolumeID)] = []

  var outcome: Outcome {
    let lacksData = data.contains { $0.presence == .missing }
    let hasData = !kept.isEmpty || hasCheckpoint
    return switch (domain, system.presence) {
    case (.on, _): missing.isEmpty && missingBacking.isEmpty ? .intact : .lastCopy
    case (.off, .missing): hasData ? .newSystemDisk : .replacement
    case (.undefined, .missing): hasData ? .newSystemDisk : .empty
    // The step looks again once the pool is active.
    case (.undefined, .unlisted): .empty
    case (.off, .present), (.off, .unlisted), (.undefined, .present):
      !lacksData ? .intact : lacksStores ? .replacement : .newDataDisks
    }
  }

  var missing: [Disk] { ([system] + data).filter { $0.presence == .missing } }

  /// What is missing, in words.
  var missingFiles: [String] {
    missing.map(\.purpose) + missingBacking.map { "backing file \($0.path.fileName)" }
  }

  /// The disks that are missing themselves, or lack a backing file.
  var dependingOnMissingFiles: [VolumeID] { missing.map(\.id) + missingBacking.map(\.of) }

  /// The data disks that may hold files.
  var kept: [DataDisk] {
    let left = data.filter {
      $0.presence == .present || $0.presence == .unlisted && domain != .undefined
    }
    .compactMap(\.data)
    guard let metadata, metadata.pending.contains(.disks),
      domain != .undefined || metadata.isReimaging,
      !metadata.pending.isDisjoint(with: [.installation, .newDisks])
    else { return left }
    return left.filter { metadata.keptSerials.contains($0.serial) }
  }

  /// The disks with a master's ZooKeeper, which stands for all its stores.
  private var storeDisks: [Disk] {
    ["snapshot", "transactions"].map { disk(holding: "/var/lib/dcos/exhibitor/zookeeper/" + $0) }
  }

  /// An empty ZooKeeper must not vote, so such a master cannot simply start.
  var lacksStores: Bool { role == .master && storeDisks.contains { $0.presence == .missing } }

  /// Whether a member of the ensemble has its stores, whatever happens to its system disk.
  var keepsStores: Bool {
    storeDisks.allSatisfy { $0.data.map(kept.contains) == true } && metadata?.awaitsProof != true
  }

  var lacksCheckpoint: Bool { role.isAgent && lacks("/var/lib/mesos/slave/meta") && !hasCheckpoint }

  /// The MOUNT disks that have outlived the agent's record of their reservations.
  var unreservedDisks: [DataDisk] {
    kept.filter { lacksCheckpoint && $0.mount.hasPrefix("/dcos/volume") }
  }

  func lacks(_ path: String) -> Bool { disk(holding: path).presence == .missing }

  private func disk(holding path: String) -> Disk {
    data.filter { $0.data?.holds(path) == true }.max { $0.purpose < $1.purpose } ?? system
  }
}

extension ClusterInventory {
  func storage(of node: NodeSpec) -> NodeStorage {
    if let vm = vm(of: node.name) { return storage(of: vm) }
    let host = placement[node.name]
    let names = blueprint.volumes(node)
    let listed = volumes[host, default: []]
    let metadata = keptDisksByNode[node.name]?.filter {
      $0.generation == blueprint.generation(node)
    }
    .compactMap(\.metadata).first
    let mayBeHidden =
      emptyPools.contains(host)
      || hypervisors.keys.contains { pool(on: $0) != nil && volumes[$0] == nil }
    let isKept = !listed.isEmpty && blueprint.keptVolumes(of: node, among: listed) != nil
    // A new system disk may come with new data disks.
    let expected = node.size.dataDisks.filter {
      isKept || metadata?.dataDisks.map(\.mount).contains($0.mount) != false
    }
    return NodeStorage(
      role: node.role, domain: .undefined,
      system: .init(
        id: VolumeID(names.disk, in: blueprint.identity.poolName, on: host), data: nil,
        presence: isKept ? .present : mayBeHidden ? .unlisted : .missing),
      data: expected.map { disk in
        let id = VolumeID(
          names.name(of: disk), in: disk.pool ?? blueprint.identity.poolName, on: host)
        return .init(id: id, data: disk, presence: presence(of: id))
      }, metadata: metadata, hasCheckpoint: listed.contains(names.checkpoint))
  }

  func storage(of vm: VM) -> NodeStorage {
    let record = vm.record
    let metadata = vm.metadata
    let identity = blueprint.identity
    let host = record.hypervisor
    let name = record.diskName ?? ""
    func disk(_ id: VolumeID, _ data: DataDisk?, isExpected: Bool) -> NodeStorage.Disk {
      let found = emptyPools.contains(host) && !record.state.isOn ? .unlisted : presence(of: id)
      return .init(
        id: id, data: data, presence: isExpected && metadata.hasAnswered ? found : .present)
    }
    // A disk is where its domain says, also after it was moved.
    let isInPool =
      record.diskPath == hypervisors[host]?.poolContents.map { "\($0.path)/\(name)" }
      && !name.isEmpty
    let system = disk(
      VolumeID(name, in: identity.poolName, on: host), nil,
      isExpected: isInPool && !metadata.pending.contains(.reimage))
    var data: [NodeStorage.Disk] = []
    if !metadata.dataDisks.isEmpty {
      let moved = divergedDisks(of: vm).filter { overlayVolumes(of: $0).isEmpty }.map(\.data)
      data = zip(identity.disks(of: vm).dropFirst(), metadata.dataDisks).map {
        disk($0.id, $1, isExpected: !moved.contains($1))
      }
    }
    return NodeStorage(
      role: metadata.role, domain: record.state.isOn ? .on : .off, system: system, data: data,
      metadata: metadata,
      missingBacking: record.state.isOn && metadata.hasAnswered ? missingBacking(of: vm) : [])
  }

  /// Only the files of the pools that were listed can be missed.
  private func missingBacking(of vm: VM) -> [(path: String, of: VolumeID)] {
    let host = vm.record.hypervisor
    let pools = hypervisors[host]?.pools ?? []
    return attachedDisks(of: vm).flatMap { id, disk in
      disk.backing.filter { path in
        pools.contains { pool in
          pool.holds(path)
            && presence(of: VolumeID(path.fileName, in: pool.name, on: host)) == .missing
        }
      }.map { ($0, id) }
    }
  }

  /// The disks in a VM's metadata, each with the device that its domain has for it.
  func attachedDisks(of vm: VM) -> [(id: VolumeID, disk: DomainRecord.Disk)] {
    let devices =
      [vm.record.systemDisk] + vm.metadata.dataDisks.map { vm.record.dataDisk($0.serial) }
    return zip(blueprint.identity.disks(of: vm), devices).compactMap { volume, disk in
      disk.map { (volume.id, $0) }
    }
  }

  func presence(of id: VolumeID) -> NodeStorage.Presence {
    let names =
      id.pool == blueprint.identity.poolName
      ? volumes[id.hypervisor] : hypervisors[id.hypervisor]?.dataPools[id.pool]
    return names.map { $0.contains(id.name) ? .present : .missing } ?? .unlisted
  }
}

extension PoolRecord {
  /// Whether a file is in the pool's directory.
  func holds(_ file: String) -> Bool {
    path.map { file.isSamePath(as: "\($0)/\(file.fileName)") } ?? false
  }
}
