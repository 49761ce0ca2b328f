import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The operations on VMs and their volumes that several steps share.
final class Provisioner: Sendable {
  let placement: Placement
  let inventory: HypervisorInventory
  let writer: MetadataWriter
  private let blueprint: Blueprint
  private let context: ForgeContext
  private let connections: NodeConnections
  private let gate: LossGate
  private let hosts: [String: HostFacts]
  private let seeds: CloudInit
  private let consoles = Locked<[NodeName: String]>([:])
  /// The nodes whose metadata a step is updating, which serves as a lock for each node.
  private let nodesBeingUpdated = Locked<Set<NodeName>>([])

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
    writer = MetadataWriter(blueprint.identity, gate: gate)
    seeds = CloudInit(
      blueprint.wanted.spec, keys: blueprint.wanted.keys,
      otherUserKeys: blueprint.wanted.otherUserKeys)
  }

  private var identity: ClusterIdentity { blueprint.identity }

  func hypervisor(of node: NodeSpec) throws(ForgeError) -> any Hypervisor {
    try context.hypervisors.named(placement[node.name])
  }

  /// Lists the volumes in the cluster's pool, uncached. An inactive pool has none.
  func volumes(on hypervisor: any Hypervisor) async throws(ForgeError) -> [String] {
    try await hypervisor.poolContents(uuid: identity.poolUUID)?.volumes ?? []
  }

  func findVM(of node: NodeName) async throws(ForgeError) -> VM? {
    identity.domain(of: node, among: try await inventory.domains(of: node))
  }

  /// Returns the VM of a node that had one during planning.
  func vm(of node: NodeSpec) async throws(ForgeError) -> VM {
    guard let own = try await findVM(of: node.name) else { throw .stalePlan(on: node.name) }
    return own
  }

  /// Records the end of the console log, so that earlier boots are not mistaken for the next one.
  /// Call it before starting a VM that is off and may have run before.
  func recordConsoleBeforeStart(of node: NodeSpec, uuid: String, on hypervisor: any Hypervisor)
    async
  {
    let console = await hypervisor.consoleTail(uuid: uuid, lines: BootWatch.lines)
    consoles.withLock { $0[node.name] = console }
  }

  func consoleBeforeStart(of node: NodeSpec) -> String? { consoles.withLock { $0[node.name] } }

  // MARK: creating

  func definition(of node: NodeSpec) async throws(ForgeError) -> DomainDefinition {
    let name = placement[node.name]
    guard let host = blueprint.wanted.spec.hypervisors.first(where: { $0.name == name }) else {
      throw ForgeError(
        .internalFault, "not a hypervisor of the cluster", on: name, disposition: .final)
    }
    var domain = blueprint.domain(node, on: host, usesKVM: hosts[name].map(host.usesKVM) ?? false)
    // Under SELinux, the console is logged only where virtlogd may write, because a log file that
    // it cannot open keeps the VM from starting.
    if hosts[name]?.confinement == .selinux {
      let pools = try await hypervisor(of: node).pools()
      domain.logsConsole = identity.pool(on: host, pools: pools).path
        .hasPrefix(PoolDefinition.root)
    }
    return domain
  }

  /// Creates a VM on a new disk and starts it. The domain, whose metadata records that the disk is
  /// new, is defined first, so that a killed run never leaves a new disk that would count as a kept
  /// disk.
  func create(
    _ domain: DomainDefinition, disk: VolumeDefinition, for node: NodeSpec,
    progress: (String) -> Void
  ) async throws(ForgeError) {
    let hypervisor = try hypervisor(of: node)
    var disk = disk
    disk.name = domain.diskVolume
    progress("creating volumes")
    try await uploadSeed(domain.seedVolume, for: node)
    // The pool is checked again, because the listing that showed no disk may have been cached, or
    // taken while the pool was inactive.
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
      guard !domain.metadata.lifecycle.keptSerials.contains(data.serial) else {
        throw .missingDisk(data.volume.name, in: data.pool, of: domain.metadata.node)
      }
      try await context.hypervisors.named(host).createVolume(data.volume, in: data.pool)
    }
  }

  /// Grows the disks of a VM that is off, and creates added data disks. It never recreates a data
  /// disk that the VM had before.
  func growDisks(
    of domain: DomainDefinition, for node: NodeSpec, from old: VMMetadata?
  ) async throws(ForgeError) {
    var system = blueprint.diskVolume(node)
    system.name = domain.diskVolume
    let known = Set((old ?? domain.metadata).dataDisks.map(\.serial))
    // Disks whose size does not change are not looked up, because they may have been moved.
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

  func uploadSeed(_ name: String, for node: NodeSpec) async throws(ForgeError) {
    let seed = try await context.buildSeed(try seeds.files(for: node))
    try await gate.upload(seed, as: name, on: placement[node.name])
  }

  func record(_ events: VMLifecycle.Event..., of nodes: [NodeSpec]) async throws(ForgeError) {
    try await updateMetadata(of: nodes) { (metadata) throws(ForgeError) in
      for event in events { try metadata.apply(event) }
    }
  }

  func updateMetadata(
    of nodes: [NodeSpec], _ change: (inout VMMetadata) throws(ForgeError) -> Void
  ) async throws(ForgeError) {
    for node in nodes {
      // Updates are serialized per node, because steps of one node run concurrently and each update
      // writes the whole metadata.
      while !nodesBeingUpdated.withLock({ $0.insert(node.name).inserted }) {
        do { try await context.clock.sleep(for: .milliseconds(50)) } catch { throw .stopped }
      }
      defer { nodesBeingUpdated.withLock { _ = $0.remove(node.name) } }
      let domains = try await inventory.domains(of: node.name)
      guard let own = identity.domain(of: node.name, among: domains) else { continue }
      var metadata = own.metadata
      try change(&metadata)
      guard metadata != own.metadata else { continue }
      defer { inventory.invalidate(node.name) }
      try await writer.write(metadata, to: own.record)
    }
  }

  // MARK: deleting

  /// Undefines a VM that is off, after copying its metadata to the pool to describe its kept disks.
  func undefineKeepingDisks(_ vm: VM) async throws(ForgeError) {
    let host = vm.record.hypervisor
    try await writer.recordDataPools(of: vm.metadata, on: host)
    try await writer.storeCopy(vm.metadata, on: host)
    let current = identity.volumes(of: vm.metadata.node, generation: vm.metadata.generation)
    // In the oldest naming scheme (format 1), a volume's name does not show which cluster owns it
    // once the node has left the cluster file. An empty volume with a name in the current scheme is
    // created to show that.
    if identity.volumes(of: vm).seed != current.seed {
      try await writer.createEmptyVolume(current.console, on: host)
    }
    try await gate.undefine(vm.record)
  }

  /// Erases disks, with each system disk's seed and console logs. `vm` is nil for kept disks.
  func erase(_ disks: [VolumeID], of vm: VM?) async throws(ForgeError) {
    // The pool is redefined here, because a plan that erases kept disks may have no `pool` step.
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

  /// Deletes a VM that never completed its first boot, and any unsealed layer that it was building.
  func deleteUnfinished(_ record: DomainRecord, of node: NodeSpec) async throws(ForgeError) {
    guard let metadata = record.metadata else { throw .stalePlan(on: node.name) }
    let hypervisor = try context.hypervisors.named(record.hypervisor)
    await connections.close(node.name)
    try await gate.powerOff(record)
    var leftovers = [
      identity.volumes(of: (record, metadata)).seed,
      identity.volumes(of: metadata.node, generation: metadata.generation).metadataVolume,
    ]
    if metadata.isLayerBuilder, let layer = record.diskName, PreparedLayer.owns(layer),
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
}
