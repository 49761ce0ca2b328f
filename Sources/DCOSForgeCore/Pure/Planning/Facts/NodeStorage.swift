import ForgeModel

/// What exists of a node's domain, disks and metadata, and how to recover what is missing.
struct NodeStorage {
  enum Domain { case undefined, off, on }

  /// Whether a disk exists. It is `unlisted` while its pool is inactive or seems unmounted.
  enum Presence { case present, missing, unlisted }

  struct Disk {
    let id: VolumeID
    /// The data disk, or nil for the system disk.
    let data: DataDisk?
    let presence: Presence

    var purpose: String { data.map { "data disk \($0.mount)" } ?? "system disk" }
  }

  enum Outcome {
    /// No disk known to be missing. A missing domain is defined again with these disks.
    case intact
    /// A deleted disk whose only remaining copy is the file that QEMU has open.
    case lastCopy
    /// A reinstallation on a new system disk, with the surviving data disks.
    case newSystemDisk
    /// Blank disks in place of the missing data disks, with the old system disk.
    case newDataDisks
    /// A new VM with new disks, as after a wipe. Any old disks are kept.
    case replacement
    /// No domain, and no known disks to reuse.
    case empty
  }

  let role: NodeRole
  let domain: Domain
  let system: Disk
  let data: [Disk]
  /// The domain's metadata or, without a domain, the copy stored with the disks.
  let metadata: VMMetadata?
  /// Whether an interrupted system disk wipe left a Mesos checkpoint in the pool, but no domain.
  var hasCheckpoint = false
  /// The deleted backing files that a running VM still has open.
  var missingBacking: [(path: String, of: VolumeID)] = []

  var outcome: Outcome {
    let lacksData = data.contains { $0.presence == .missing }
    let hasData = !kept.isEmpty || hasCheckpoint
    return switch (domain, system.presence) {
    case (.on, _): missing.isEmpty && missingBacking.isEmpty ? .intact : .lastCopy
    case (.off, .missing): hasData ? .newSystemDisk : .replacement
    case (.undefined, .missing): hasData ? .newSystemDisk : .empty
    // The pool cannot be listed, so the step that creates the VM checks for disks again once the
    // pool is active.
    case (.undefined, .unlisted): .empty
    case (.off, .present), (.off, .unlisted), (.undefined, .present):
      lacksData ? outcomeWithoutDataDisks : .intact
    }
  }

  private var outcomeWithoutDataDisks: Outcome { hasLostMasterData ? .replacement : .newDataDisks }

  var missing: [Disk] { ([system] + data).filter { $0.presence == .missing } }

  var missingFiles: [String] {
    missing.map(\.purpose) + missingBacking.map { "backing file \($0.path.fileName)" }
  }

  var disksWithMissingFiles: [VolumeID] { missing.map(\.id) + missingBacking.map(\.of) }

  /// The data disks that may contain files, and so must not be formatted.
  var kept: [DataDisk] {
    let left = data.filter {
      $0.presence == .present || $0.presence == .unlisted && domain != .undefined
    }
    .compactMap(\.data)
    guard let metadata, metadata.awaitsDiskSetup,
      domain != .undefined || metadata.isWipingSystemDisk,
      metadata.awaitsInstallation || metadata.replacesLostDisks
    else { return left }
    return left.filter { metadata.lifecycle.keptSerials.contains($0.serial) }
  }

  /// The disks with ZooKeeper's snapshots and logs, which stand for all of a master's databases.
  private var zooKeeperDisks: [Disk] {
    ["snapshot", "transactions"].map { disk(holding: "/var/lib/dcos/exhibitor/zookeeper/" + $0) }
  }

  /// Whether a master has lost its ZooKeeper data. It cannot simply be started, because an empty
  /// ZooKeeper must not vote.
  var hasLostMasterData: Bool {
    role == .master && zooKeeperDisks.contains { $0.presence == .missing }
  }

  /// Whether a member of the ensemble has its ZooKeeper data on surviving data disks.
  var keepsMasterData: Bool {
    zooKeeperDisks.allSatisfy { $0.data.map(kept.contains) == true }
      && metadata?.awaitsQuorumVerification != true
  }

  var lacksCheckpoint: Bool { role.isAgent && lacks("/var/lib/mesos/slave/meta") && !hasCheckpoint }

  /// The surviving Mesos MOUNT disks whose reservations were lost with the agent's checkpoint.
  var unreservedDisks: [DataDisk] {
    kept.filter { lacksCheckpoint && $0.mount.hasPrefix("/dcos/volume") }
  }

  func lacks(_ path: String) -> Bool { disk(holding: path).presence == .missing }

  private func disk(holding path: String) -> Disk {
    data.filter { $0.data?.containsPath(path) == true }.max { $0.purpose < $1.purpose } ?? system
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
      hypervisorsWithEmptyPool.contains(host)
      || hypervisors.keys.contains { pool(on: $0) != nil && volumes[$0] == nil }
    let isKept = !listed.isEmpty && blueprint.keptVolumes(of: node, among: listed) != nil
    // If the node gets a new system disk, data disks that the old metadata does not list are new
    // rather than missing.
    let expected = node.size.dataDisks.filter {
      isKept || metadata?.dataDisks.map(\.mount).contains($0.mount) != false
    }
    let presenceIfNotKept: NodeStorage.Presence = mayBeHidden ? .unlisted : .missing
    return NodeStorage(
      role: node.role, domain: .undefined,
      system: .init(
        id: VolumeID(names.disk, in: blueprint.identity.poolName, on: host), data: nil,
        presence: isKept ? .present : presenceIfNotKept),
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
      let found =
        hypervisorsWithEmptyPool.contains(host) && !record.state.isOn ? .unlisted : presence(of: id)
      return .init(
        id: id, data: data,
        presence: isExpected && metadata.hasCompletedFirstBoot ? found : .present)
    }
    // The domain's own disk path is authoritative, so a disk that was moved out of the pool does
    // not count as missing.
    let isInPool =
      record.diskPath == hypervisors[host]?.poolContents.map { "\($0.path)/\(name)" }
      && !name.isEmpty
    let system = disk(
      VolumeID(name, in: identity.poolName, on: host), nil,
      isExpected: isInPool && !metadata.awaitsNewSystemDisk)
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
      missingBacking: record.state.isOn && metadata.hasCompletedFirstBoot
        ? missingBacking(of: vm) : [])
  }

  /// Returns the VM's missing backing files, as far as their pools could be listed.
  private func missingBacking(of vm: VM) -> [(path: String, of: VolumeID)] {
    let host = vm.record.hypervisor
    let pools = hypervisors[host]?.pools ?? []
    return attachedDisks(of: vm).flatMap { id, disk in
      disk.backing.filter { path in
        pools.contains { pool in
          presence(of: VolumeID(path.fileName, in: pool.name, on: host)) == .missing
            && pool.containsPath(path)
        }
      }.map { ($0, id) }
    }
  }

  /// Returns the disks in a VM's metadata, each with the matching device of its domain.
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
  func containsPath(_ file: String) -> Bool {
    path.map { file.isSamePath(as: "\($0)/\(file.fileName)") } ?? false
  }
}
