import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The operations on VMs and their volumes that several steps share.
struct Provisioner: Sendable {
  /// The hypervisor of each VM, existing or to be created.
  let placement: Placement
  let inventory: HypervisorInventory
  private let blueprint: Blueprint
  private let context: ForgeContext
  private let connections: NodeConnections
  /// By hypervisor name.
  private let hosts: [String: HostFacts]
  private let seeds: CloudInit

  init(
    _ blueprint: Blueprint, context: ForgeContext, connections: NodeConnections,
    placement: Placement, hosts: [String: HostFacts]
  ) {
    self.blueprint = blueprint
    self.context = context
    self.connections = connections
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

  func isSealed(
    _ layer: PreparedLayer, on hypervisor: any Hypervisor
  ) async throws(ForgeError) -> Bool {
    layer.isSealed(among: try await volumes(on: hypervisor))
  }

  /// The VM of a node that planning found to have one.
  func vm(of node: NodeSpec) async throws(ForgeError) -> (record: DomainRecord, mark: OwnershipMark)
  {
    guard
      let own = identity.domain(of: node.name, among: try await inventory.domains(of: node.name))
    else { throw .stalePlan(on: node.name) }
    return own
  }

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
  func create(
    _ domain: DomainDefinition, disk: VolumeDefinition, for node: NodeSpec,
    progress: (String) -> Void
  ) async throws(ForgeError) {
    let hypervisor = try hypervisor(of: node)
    progress("creating volumes")
    // Without a domain, a volume of this generation is left over from a killed run.
    try await hypervisor.deleteVolume(disk.name, in: domain.pool)
    try await hypervisor.createVolume(disk, in: domain.pool)
    try await uploadSeed(of: domain, for: node)
    try await ensureDataVolumes(of: domain, for: node)
    progress("starting VM")
    try await hypervisor.defineDomain(domain)
    try await hypervisor.startDomain(uuid: domain.uuid)
    // Even an empty log shows that a VM ran on the disk, should its domain be undefined.
    if !domain.logsConsole, !domain.mark.preparesLayer, let log = domain.consoleVolume {
      try await hypervisor.deleteVolume(log, in: domain.pool)
      try await hypervisor.createVolume(
        VolumeDefinition(name: log, capacity: ByteCount(bytes: 0), format: .raw), in: domain.pool)
    }
  }

  /// Creates the missing data volumes and grows the others; none loses its content.
  func ensureDataVolumes(of domain: DomainDefinition, for node: NodeSpec) async throws(ForgeError) {
    for data in domain.dataVolumes {
      try await hypervisor(of: node).ensureVolume(data.volume, in: data.pool)
    }
  }

  /// Builds and uploads the cloud-init seed image.
  func uploadSeed(of domain: DomainDefinition, for node: NodeSpec) async throws(ForgeError) {
    let seed = try await context.buildSeed(try seeds.files(for: node))
    try await upload(
      VolumeDefinition(
        name: domain.seedVolume, capacity: ByteCount(bytes: Int64(seed.count)), format: .raw),
      to: try hypervisor(of: node), from: .bytes(seed)
    ) { _ in }
  }

  /// Uploads a volume, replacing one of the same name.
  func upload(
    _ volume: VolumeDefinition, to hypervisor: any Hypervisor, from content: ByteSource,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws(ForgeError) {
    try await hypervisor.deleteVolume(volume.name, in: identity.poolName)
    try await hypervisor.uploadVolume(
      volume, in: identity.poolName, from: content, progress: progress)
  }

  /// Updates the ownership metadata of these nodes' VMs, where that changes it.
  func updateMarks(
    of nodes: [NodeSpec], _ change: (inout OwnershipMark) -> Void
  ) async throws(ForgeError) {
    for node in nodes {
      let domains = try await inventory.domains(of: node.name)
      guard let own = identity.domain(of: node.name, among: domains) else { continue }
      var mark = own.mark
      change(&mark)
      guard mark != own.mark else { continue }
      try await context.hypervisors.named(own.record.hypervisor).setMark(
        mark, uuid: own.record.uuid)
      inventory.invalidate(node.name)
    }
  }

  // MARK: deleting

  /// Deletes a node's domains and volumes of generations before the given one.
  ///
  /// The domain goes last: while its metadata exists, a later run knows that there is work left.
  func delete(_ name: NodeName, before generation: Int) async throws(ForgeError) -> StepOutcome {
    let domains = try await inventory.domains(of: name)
    let owned = identity.owned(among: domains).filter { $0.mark.node == name }
    for (record, mark) in owned {
      guard mark.generation < generation else {
        throw ForgeError.stalePlan("the VM was recreated after planning", on: name)
      }
      try await context.hypervisors.named(record.hypervisor).destroyDomain(uuid: record.uuid)
    }
    var count = 0
    for hypervisor in context.hypervisors.names {
      count += try await deleteVolumes(of: name, before: generation, on: hypervisor, domains)
    }
    for (record, _) in owned {
      try await context.hypervisors.named(record.hypervisor).undefineDomain(uuid: record.uuid)
    }
    let deleted =
      owned.map { "domain \($0.record.name)" } + (count == 0 ? [] : [count.of("volume")])
      + owned.flatMap(\.mark.dataDisks).map { "data disk \($0.mount)" }
    return deleted.isEmpty
      ? .unchanged("nothing to delete") : .changed(deleted.joined(separator: ", "))
  }

  /// Deletes a node's volumes of earlier generations on one hypervisor; returns their number.
  func deleteVolumes(
    of name: NodeName, before generation: Int, on host: String, _ domains: [DomainRecord]
  ) async throws(ForgeError) -> Int {
    let hypervisor = try context.hypervisors.named(host)
    let all = try await hypervisor.poolContents(uuid: identity.poolUUID)?.all ?? []
    let volumes = identity.volumes(of: name, before: generation, among: all, domains: domains)
    for volume in volumes {
      try await hypervisor.deleteVolume(volume, in: identity.poolName)
    }
    let data = try await hypervisor.dataVolumes(of: identity, domains: domains).filter {
      !identity.volumes(of: name, before: generation, among: [$0.name], domains: []).isEmpty
    }
    for volume in data { try await hypervisor.deleteVolume(volume.name, in: volume.pool) }
    return volumes.count + data.count
  }

  /// Deletes a VM that never completed its first boot, and the unsealed layer that it was building.
  func deleteUnfinished(_ record: DomainRecord, of node: NodeSpec) async throws(ForgeError) {
    let hypervisor = try context.hypervisors.named(record.hypervisor)
    await connections.close(node.name)
    try await hypervisor.destroyDomain(uuid: record.uuid)
    let layer = blueprint.layer(node)
    if record.mark?.preparesLayer == true, try await !isSealed(layer, on: hypervisor) {
      try await hypervisor.deleteVolume(layer.disk.name, in: identity.poolName)
    }
    try await hypervisor.undefineDomain(uuid: record.uuid)
  }
}

extension ForgeError {
  /// The hypervisor no longer matches what the plan was made from.
  static func stalePlan(
    _ summary: String = "the VM changed after planning", on node: NodeName
  ) -> ForgeError {
    ForgeError(
      .refused, summary, on: node.description, advice: "run `dcosforge plan` again",
      disposition: .final)
  }
}
