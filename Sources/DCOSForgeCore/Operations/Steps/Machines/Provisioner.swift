import ForgeClusterAccess
import ForgeEngine
import ForgeLibvirtXML
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The operations on VMs and their volumes that several steps share.
final class Provisioner: Sendable {
  typealias VM = (record: DomainRecord, metadata: VMMetadata)

  /// The hypervisor of each VM, existing or to be created.
  let placement: Placement
  let inventory: HypervisorInventory
  private let blueprint: Blueprint
  private let context: ForgeContext
  private let connections: NodeConnections
  private let gate: LossGate
  /// By hypervisor name.
  private let hosts: [String: HostFacts]
  private let seeds: CloudInit
  private let consoles = Locked<[NodeName: String]>([:])
  /// The nodes whose metadata a step is rewriting.
  private let marking = Locked<Set<NodeName>>([])

  init(
    _ blueprint: Blueprint, context: ForgeContext, connections: NodeConnections, gate: LossGate,
    placement: Placement, hosts: [String: HostFacts]
  ) {
    self.blueprint = blueprint
    self.context = context
    self.connections = connections
    self.gate = gate
    self.placement = placement
    self.hosts = hosts
    inventory = HypervisorInventory(blueprint, context: context)
    seeds = CloudInit(blueprint.wanted.spec, keys: blueprint.wanted.keys)
  }

  private var identity: ClusterIdentity { blueprint.identity }

  func hypervisor(of node: NodeSpec) throws(ForgeError) -> any Hypervisor {
    try context.hypervisors.named(placement[node.name])
  }

  /// The volumes in the cluster's pool, uncached; none while the pool is inactive.
  func volumes(on hypervisor: any Hypervisor) async throws(ForgeError) -> [String] {
    try await hypervisor.poolContents(uuid: identity.poolUUID)?.volumes ?? []
  }

  func findVM(of node: NodeName) async throws(ForgeError) -> VM? {
    identity.domain(of: node, among: try await inventory.domains(of: node))
  }

  /// The VM of a node that planning found to have one.
  func vm(of node: NodeSpec) async throws(ForgeError) -> VM {
    guard let own = try await findVM(of: node.name) else { throw .stalePlan(on: node.name) }
    return own
  }

  /// Call before starting a VM that is off and may have run before.
  func noteConsole(of node: NodeSpec, uuid: String, on hypervisor: any Hypervisor) async {
    let console = await hypervisor.consoleTail(uuid: uuid, lines: BootWatch.lines)
    consoles.withLock { $0[node.name] = console }
  }

  /// What earlier boots had left in the console's log when this run started the VM.
  func consoleBeforeStart(of node: NodeSpec) -> String? { consoles.withLock { $0[node.name] } }

  // MARK: creating

  /// The domain that the cluster file asks for.
  func definition(of node: NodeSpec) async throws(ForgeError) -> DomainDefinition {
    let name = placement[node.name]
    guard let host = blueprint.wanted.spec.hypervisors.first(where: { $0.name == name }) else {
      throw ForgeError(
        .internalFault, "not a hypervisor of the cluster", on: name, disposition: .final)
    }
    var domain = blueprint.domain(node, on: host, usesKVM: hosts[name].map(host.usesKVM) ?? false)
    // A console log that virtlogd may not write would keep the VM from starting.
    if hosts[name]?.confinement == .selinux {
      let pools = try await hypervisor(of: node).pools()
      domain.logsConsole = identity.pool(on: host, pools: pools).path
        .hasPrefix(PoolDefinition.root)
    }
    return domain
  }

  /// Creates a VM on a new disk and starts it.
  ///
  /// The domain comes first: its metadata says that the disk is blank, so that a disk without a
  /// domain is never taken for the leftover of a killed run.
  func create(
    _ domain: DomainDefinition, disk: VolumeDefinition, for node: NodeSpec,
    progress: (String) -> Void
  ) async throws(ForgeError) {
    let hypervisor = try hypervisor(of: node)
    var disk = disk
    disk.name = domain.diskVolume
    progress("creating volumes")
    try await uploadSeed(domain.seedVolume, for: node)
    // The listing that found no disk may be cached, or of a pool that was inactive.
    guard try await hypervisor.volumes([disk.name], in: domain.pool).isEmpty else {
      throw .stalePlan("its disk appeared after planning", on: node.name)
    }
    try await gate.define(domain, on: placement[node.name])
    try await hypervisor.createVolume(disk, in: domain.pool)
    try await createDataDisks(of: domain)
    progress("starting VM")
    try await gate.start(domain, on: placement[node.name])
  }

  func createDataDisks(of domain: DomainDefinition) async throws(ForgeError) {
    for data in domain.dataVolumes { try await ensure(data, of: domain) }
  }

  private func ensure(_ data: DomainDefinition.DataVolume, of domain: DomainDefinition)
    async throws(ForgeError)
  {
    let host = placement[domain.metadata.node]
    if try await !gate.grow(data.volume, in: data.pool, on: host, of: domain) {
      guard !domain.metadata.keptSerials.contains(data.serial) else {
        throw .missingDisk(data.volume.name, in: data.pool, of: domain.metadata.node)
      }
      try await context.hypervisors.named(host).createVolume(data.volume, in: data.pool)
    }
  }

  /// Grows the disks of a VM that is off; it creates only data disks that the VM has not had.
  func growDisks(
    of domain: DomainDefinition, for node: NodeSpec, from old: VMMetadata?
  ) async throws(ForgeError) {
    var system = blueprint.diskVolume(node)
    system.name = domain.diskVolume
    let known = Set((old ?? domain.metadata).dataDisks.map(\.serial))
    // A disk that keeps its size may have been moved.
    let unchanged = old?.dataDisks.filter(node.size.dataDisks.contains).map(\.serial) ?? []
    let growing = known.subtracting(unchanged)
    var volumes = domain.dataVolumes.filter { growing.contains($0.serial) }.map {
      ($0.volume, $0.pool)
    }
    if old?.parts[.disk] != "\(node.size.disk)" { volumes.insert((system, domain.pool), at: 0) }
    for (volume, pool) in volumes {
      guard try await gate.grow(volume, in: pool, on: placement[node.name], of: domain) else {
        throw .missingDisk(volume.name, in: pool, of: node.name)
      }
    }
    for data in domain.dataVolumes where !known.contains(data.serial) {
      try await ensure(data, of: domain)
    }
  }

  /// Builds and uploads the cloud-init seed image.
  func uploadSeed(_ name: String, for node: NodeSpec) async throws(ForgeError) {
    let seed = try await context.buildSeed(try seeds.files(for: node))
    try await upload(seed, as: name, on: placement[node.name])
  }

  func upload(_ bytes: [UInt8], as name: String, on host: String) async throws(ForgeError) {
    let volume = VolumeDefinition(
      name: name, capacity: ByteCount(bytes: Int64(bytes.count)), format: .raw)
    try await upload(volume, on: host, from: .bytes(bytes)) { _ in }
  }

  /// Uploads a volume, replacing one of the same name.
  func upload(
    _ volume: VolumeDefinition, on host: String, from content: ByteSource,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws(ForgeError) {
    try await gate.erase(VolumeID(volume.name, in: identity.poolName, on: host))
    try await context.hypervisors.named(host).uploadVolume(
      volume, in: identity.poolName, from: content, progress: progress)
  }

  /// Updates the ownership metadata of these nodes' VMs, where that changes it.
  func updateMetadata(
    of nodes: [NodeSpec], _ change: (inout VMMetadata) -> Void
  ) async throws(ForgeError) {
    for node in nodes {
      // Steps of one node run concurrently, and each writes the whole metadata.
      while !marking.withLock({ $0.insert(node.name).inserted }) {
        do { try await context.clock.sleep(for: .milliseconds(50)) } catch { throw .stopped }
      }
      defer { marking.withLock { _ = $0.remove(node.name) } }
      let domains = try await inventory.domains(of: node.name)
      guard let own = identity.domain(of: node.name, among: domains) else { continue }
      var metadata = own.metadata
      change(&metadata)
      guard metadata != own.metadata else { continue }
      defer { inventory.invalidate(node.name) }
      if metadata.outdates(own.metadata) {
        try await storeMetadata(metadata, on: own.record.hypervisor)
      }
      try await context.hypervisors.named(own.record.hypervisor).setMetadata(
        metadata, uuid: own.record.uuid)
    }
  }

  /// Keeps a copy of a VM's metadata beside its disks, for when its domain is gone.
  func storeMetadata(of vm: VM) async throws(ForgeError) {
    try await storeMetadata(vm.metadata, on: vm.record.hypervisor)
  }

  func storeMetadata(_ metadata: VMMetadata, on host: String) async throws(ForgeError) {
    guard metadata.hasAnswered, !metadata.pending.contains(.verification) else { return }
    let hypervisor = try context.hypervisors.named(host)
    // A VM may have been migrated to a host that lacks the pool.
    guard
      try await hypervisor.pools().contains(where: { $0.uuid == identity.poolUUID && $0.isActive })
    else { return }
    let name = identity.volumes(of: metadata.node, generation: metadata.generation).metadataVolume
    do throws(ForgeError) {
      try await recordDataPools(of: metadata, on: host)
      try await upload(Array(DomainXML.metadataXML(metadata).utf8), as: name, on: host)
    } catch {
      // A full pool must not block a retirement; without the copy, the seed image is compared.
      guard error.category == .hypervisor, error.disposition != .retry else { throw error }
    }
  }

  // MARK: deleting

  /// Undefines a VM that is off, after recording what only its metadata says of its disks.
  func undefineKeepingDisks(_ vm: VM) async throws(ForgeError) {
    let host = vm.record.hypervisor
    try await recordDataPools(of: vm.metadata, on: host)
    try await storeMetadata(vm.metadata, on: host)
    let current = identity.volumes(of: vm.metadata.node, generation: vm.metadata.generation)
    // A name of format 1 proves nothing once the node has left the file.
    if identity.volumes(of: vm).seed != current.seed { try await record(current.console, on: host) }
    try await gate.undefine(vm.record)
  }

  /// Lets later runs find the VM's data disks in other pools.
  func recordDataPools(of metadata: VMMetadata, on host: String) async throws(ForgeError) {
    for pool in Set(metadata.dataDisks.compactMap(\.pool)).sorted() where pool != identity.poolName
    {
      try await record(identity.reference(toPool: pool), on: host)
    }
  }

  private func record(_ name: String, on host: String) async throws(ForgeError) {
    let hypervisor = try context.hypervisors.named(host)
    let volume = VolumeDefinition(name: name, capacity: ByteCount(bytes: 0), format: .raw)
    do throws(ForgeError) {
      try await hypervisor.createVolume(volume, in: identity.poolName)
    } catch {
      // An earlier run or another step may have made the same one.
      guard try await !hypervisor.volumes([name], in: identity.poolName).isEmpty else {
        throw error
      }
    }
  }

  /// Erases disks, and the seed and console logs that belong to the system disks among them.
  ///
  /// `vm` is the VM that has them, if any.
  func erase(_ disks: [VolumeID], of vm: VM?) async throws(ForgeError) {
    // No `pool` step need come before the erasure of kept disks.
    for host in Set(disks.map(\.hypervisor)).sorted() where vm == nil {
      try await context.hypervisors.named(host).redefinePool(as: host, of: identity)
    }
    for disk in disks {
      try await gate.erase(disk, besides: Set([vm?.record.uuid].compactMap(\.self)))
      guard PreparedLayer.owns(disk.name) else { continue }
      let seal = PreparedLayer.volumes(of: disk.name)[1]
      try await gate.erase(VolumeID(seal, in: disk.pool, on: disk.hypervisor))
    }
    var listings: [String: [String]] = [:]
    for host in Set(disks.map(\.hypervisor)).sorted() {
      let pool = try await context.hypervisors.named(host).poolContents(uuid: identity.poolUUID)
      listings[host] = pool?.all
    }
    for disk in disks where !disk.name.contains(".data-") {
      guard
        let (node, generation) = identity.origin(of: disk.name, isPlain: false)
          ?? identity.origin(of: disk.name, isPlain: true)
      else { continue }
      let all = listings[disk.hypervisor, default: []].filter { $0.hasPrefix("\(node)-") }
      for format in MachineVolumes.Format.allCases.reversed() {
        let volumes = identity.volumes(of: node, generation: generation, format: format)
        guard volumes.withLatestSystemDisk(among: all) == nil else { continue }
        for name in all where volumes.contains(name) {
          try await gate.erase(VolumeID(name, in: disk.pool, on: disk.hypervisor))
        }
      }
    }
  }

  /// Deletes a VM that never completed its first boot, and the unsealed layer that it was building.
  func deleteUnfinished(_ record: DomainRecord, of node: NodeSpec) async throws(ForgeError) {
    guard let metadata = record.metadata else { throw .stalePlan(on: node.name) }
    let hypervisor = try context.hypervisors.named(record.hypervisor)
    await connections.close(node.name)
    try await gate.powerOff(record)
    var leftovers = [
      identity.volumes(of: (record, metadata)).seed,
      identity.volumes(of: metadata.node, generation: metadata.generation).metadataVolume,
    ]
    if metadata.preparesLayer, let layer = record.diskName, PreparedLayer.owns(layer),
      !PreparedLayer.isSealed(layer, among: try await volumes(on: hypervisor)),
      try await gate.overlays(of: VolumeID(layer, in: identity.poolName, on: record.hypervisor))
        .isEmpty
    {
      leftovers.append(layer)
    }
    try await gate.discardDisk(of: record)
    for name in leftovers {
      try await gate.erase(
        VolumeID(name, in: identity.poolName, on: record.hypervisor), besides: [record.uuid])
    }
    try await gate.undefine(record)
  }
}

extension VMMetadata {
  /// Whether a stored copy of the earlier mark would mislead; a resize ends by clearing `disks`.
  fileprivate func outdates(_ old: VMMetadata) -> Bool {
    hasAnswered != old.hasAnswered || awaitsProof != old.awaitsProof || agentID != old.agentID
      || !pending.symmetricDifference(old.pending).isDisjoint(with: [.reimage, .recovery])
      || parts != old.parts || old.isCondemned && !isCondemned
      || !old.pending.subtracting(pending).isDisjoint(with: [.disks, .verification])
  }
}

extension ForgeError {
  fileprivate static func missingDisk(_ name: String, in pool: String, of node: NodeName) -> Self {
    ForgeError(
      .refused, "a disk is missing", on: node.description,
      observed: "no volume \(name) in pool \(pool)",
      next: [
        .restoreVolume,
        .wipe(node.description),
      ],
      disposition: .final)
  }

  /// The hypervisor no longer matches what the plan was made from.
  static func stalePlan(
    _ summary: String = "the VM changed after planning", on node: NodeName
  ) -> ForgeError {
    ForgeError(
      .refused, summary, on: node.description,
      next: [.retry("run the command again to see a new plan")],
      disposition: .final)
  }
}
