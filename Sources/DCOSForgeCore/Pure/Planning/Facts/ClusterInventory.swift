package import ForgeModel

package typealias VM = (record: DomainRecord, metadata: VMMetadata)

/// An index of the cluster's VMs, disks and snapshots on all hypervisors. It is a class because
/// every planner stores it, and copying a struct would cost code size and time.
final class ClusterInventory: Sendable {
  let blueprint: Blueprint
  let hypervisors: [String: ObservedHypervisor]
  let owned: [VM]
  /// The VMs of nodes that were removed from the cluster file.
  let departed: [VM]
  /// The cluster's VMs by the address that they were created with.
  let machines: [IPv4Address: [VM]]
  private let domains: [NodeName: [DomainRecord]]
  let placement: Placement
  /// The volumes in the cluster's pool by hypervisor, with no entry for an inactive pool.
  let volumes: [String: Set<String>]
  let layers: [String: Set<String>]
  /// The hypervisors on which the cluster's pool contains none of the VMs' disks.
  let hypervisorsWithEmptyPool: Set<String>
  let keptDisks: [KeptDisk]
  /// The snapshots by domain UUID.
  let snapshots: [String: [SnapshotRecord]]
  let keptDisksByNode: [NodeName: [KeptDisk]]
  let diskUsage: [String: DiskUsage]
  let networkUsage: NetworkUsage
  let ownership: ClusterOwnership
  /// Whether a master or agent that keeps its VM has DC/OS, in a cluster with a verified quorum.
  let hasInstalledMember: Bool

  init(_ blueprint: Blueprint, _ observed: ObservedCluster) {
    let found = observed.domains
    self.blueprint = blueprint
    hypervisors = observed.hypervisors
    departed = blueprint.identity.departed(among: found)
    owned = blueprint.identity.owned(among: found)
    machines = Dictionary(grouping: owned, by: \.metadata.address)
    domains = blueprint.identity.candidates(among: found)
    volumes = hypervisors.compactMapValues { $0.poolContents.map { Set($0.volumes) } }
    placement = Placement(blueprint, observed, domains)
    layers = volumes.mapValues { $0.filter(PreparedLayer.owns) }
    hypervisorsWithEmptyPool = Set(
      hypervisors.filter { _, found in
        let pool = found.pools.first { $0.uuid == blueprint.identity.poolUUID }
        let contents = pool.flatMap(found.knownContents)
        return contents.flatMap { blueprint.emptyPoolRefusal($0, found.domains) } != nil
      }.keys)
    keptDisks = observed.keptDisks
    let own = Set(owned.map(\.record.uuid))
    snapshots = Dictionary(
      grouping: hypervisors.values.flatMap(\.snapshots).filter { own.contains($0.domain) },
      by: \.domain)
    keptDisksByNode = Dictionary(grouping: keptDisks, by: \.node)
    diskUsage = hypervisors.reduce(into: [:]) { usage, host in
      let (name, found) = host
      usage[name] = DiskUsage(
        blueprint.identity, on: name, domains: found.domains, pools: found.pools, files: found.files
      )
    }
    networkUsage = NetworkUsage(blueprint.identity, domains: found)
    ownership = ClusterOwnership(
      blueprint.spec, keys: blueprint.wanted.keys, domains: found, keptDisks: keptDisks)
    hasInstalledMember = owned.contains { _, metadata in
      metadata.role != .bootstrap && metadata.hasCompletedFirstBoot
        && !metadata.awaitsQuorumVerification
        && !metadata.isPendingReplacement
        && !metadata.awaitsInstallation
    }
  }

  var spec: ClusterSpec { blueprint.spec }
  var request: Request { blueprint.request }
  var replacement: Replacement { blueprint.replacement }

  var hasObjects: Bool {
    !owned.isEmpty || !keptDisks.isEmpty || spec.hypervisors.contains { pool(on: $0.name) != nil }
  }

  func vm(of node: NodeName) -> VM? {
    blueprint.identity.domain(of: node, among: domains[node, default: []])
  }

  func transition(_ node: NodeSpec) -> MachineTransition {
    blueprint.transition(node, among: domains[node.name, default: []])
  }

  func pool(on name: String) -> PoolRecord? {
    hypervisors[name]?.pools.first { $0.uuid == blueprint.identity.poolUUID }
  }

  func hasLayer(for node: NodeSpec) -> Bool {
    blueprint.diskVolume(node, among: layers[placement[node.name], default: []]).backing
      != blueprint.baseVolume.name
  }

  func divergedDisks(of vm: VM) -> [DivergedDisk] {
    let kinds: [DataDisk?] = [nil] + vm.metadata.dataDisks
    return zip(blueprint.identity.disks(of: vm).map(\.id), kinds).compactMap { volume, data in
      guard let disk = data.map({ vm.record.dataDisk($0.serial) }) ?? vm.record.systemDisk,
        let path = diskUsage[volume.hypervisor]?.path(of: volume), path != volume.name,
        !disk.path.isSamePath(as: path), !vm.metadata.isLayerBuilder
      else { return nil }
      let depth = disk.chain.firstIndex { $0.isSamePath(as: path) } ?? 1
      return DivergedDisk(volume: volume, data: data, files: Array(disk.chain.prefix(depth)))
    }
  }

  /// Returns the disk's qcow2 overlays in its volume's pool, from the top of the chain down.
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

  /// Returns the kept system disk that the node's VM replaced, or that its next VM will replace.
  func formerSystemDisk(of node: NodeName) -> KeptDisk? {
    let identity = blueprint.identity
    let disks = keptDisksByNode[node, default: []].filter {
      $0.isSystemDisk && $0.supersededOn == nil && !$0.isMarkedSuperseded
    }
    let vm = vm(of: node)
    if let name = vm?.metadata.replacedDisk { return disks.first { $0.id.name == name } }
    // With no name recorded (no VM, or one from dcosforge 0.4.0), take the last disk that joined.
    func order(_ name: String, _ generation: Int) -> (Int, Int64) {
      let volumes = identity.volumes(of: node, generation: generation)
      return (generation, volumes.creationTime(ofSystemDisk: name) ?? 0)
    }
    let limit = vm.map { order(identity.volumes(of: $0).disk, $0.metadata.generation) }
    let earlier = disks.filter { order($0.id.name, $0.generation) < limit ?? (.max, 0) }
      .sorted { order($0.id.name, $0.generation) < order($1.id.name, $1.generation) }
    return earlier.last { !$0.hasNeverServed } ?? earlier.last
  }

  /// Returns whether most masters run and have DC/OS, once the masters in `starting` have booted.
  func hasRunningQuorum(starting: some Sequence<NodeName> = []) -> Bool {
    let masters = spec.nodes(.master)
    let running = masters.count { master in
      guard master.existing == nil else { return true }
      guard let vm = vm(of: master.name) else { return starting.contains(master.name) }
      return
        (vm.record.state == .running && !vm.record.isDisconnected
        || starting.contains(master.name)) && !vm.metadata.hasNeverJoined
    }
    return running > masters.count / 2
  }

  /// Returns whether the agent may have registered with Mesos, judging only by the VMs' metadata.
  func mayHaveRegistered(_ agent: NodeSpec) -> Bool {
    guard let metadata = vm(of: agent.name)?.metadata, metadata.awaitsInstallation,
      metadata.agentID == nil, !metadata.isWipingSystemDisk
    else { return true }
    // dcosforge installs no agent before it has first verified the masters' quorum, so none can
    // have registered until then.
    let awaitsFirstQuorum = spec.nodes(.master).allSatisfy { master in
      vm(of: master.name).map {
        $0.metadata.awaitsQuorumVerification && $0.metadata.generation == 1
      } ?? false
    }
    return !metadata.hasNeverJoined && !awaitsFirstQuorum
  }

  /// Returns one disk from `erased` for each agent that has no VM or other disk left to return to.
  func lastDisksOfAgents(among erased: [KeptDisk]) -> [KeptDisk] {
    let ids = Set(erased.map(\.id))
    let staying =
      keptDisks.filter { !ids.contains($0.id) }.map {
        ($0.node, $0.generation, $0.metadata?.agentID)
      }
      + owned.map { ($0.metadata.node, $0.metadata.generation, $0.metadata.agentID) }
    let stayingIDs = Set(staying.compactMap(\.2))
    var generations: [NodeName: Set<Int>] = [:]
    for (node, generation, _) in staying { generations[node, default: []].insert(generation) }
    return erased.filter { disk in
      // A node that is no longer in the cluster file must have been an agent.
      let role = disk.metadata?.role ?? spec.node(disk.node)?.role ?? .agent
      return role.isAgent && disk.metadata?.agentID.map(stayingIDs.contains) != true
        && generations[disk.node, default: []].insert(disk.generation).inserted
    }
  }
}

/// A disk that has gained qcow2 overlays, or was replaced by a copy, since it was created.
struct DivergedDisk {
  let volume: VolumeID
  /// The data disk, or nil for the system disk.
  let data: DataDisk?
  /// The paths of the added overlays, or the path of the copy.
  let files: [String]
}
