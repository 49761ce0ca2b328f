import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts

/// A step that creates a node's VM, or starts the existing one.
struct MachineStep: Step {
  let node: NodeSpec
  /// The stored metadata of a node whose VM is recreated from its kept disks.
  var returning: VMMetadata?
  /// The metadata of a node that gets a new system disk but keeps its data disks.
  var reinstalling: VMMetadata?

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    var domain = try await machines.definition(of: node)
    domain.metadata = reinstalling ?? domain.metadata
    domain.metadata.inherit(from: context.drains.records[node.name], keeping: .none)
    let domains = try await machines.inventory.domains(of: node.name)
    let transition = context.blueprint.transition(node, among: domains)
    switch transition {
    case .keep:
      return .unchanged("running")
    case .start where (reinstalling ?? returning)?.replacesLostDisks == true:
      try await undefine(try await machines.vm(of: node), context)
      return try await create(domain, context)
    case .start, .restart:
      return try await StartStep(node: node, appliesChanges: true).run(context)
    case .replace, .changed, .foreign:
      throw .stalePlan(on: node.name)
    case .remake(let record, _):
      let isInPlace =
        record.uuid == domain.uuid && record.hypervisor == machines.placement[node.name]
      let redefinesInPlace = transition.keepsDomainDefined && isInPlace
      if let metadata = record.metadata, metadata.isWipingSystemDisk || redefinesInPlace {
        return try await redefine((record, metadata), as: domain, context)
      }
      try await machines.deleteUnfinished(record, of: node)
      machines.inventory.invalidate(node.name)
      return try await create(domain, context)
    case .create:
      if returning == nil, reinstalling == nil {
        try await refuseUnplannedDisks(of: domain, context)
      }
      return try await create(domain, context)
    }
  }

  /// Undefines a VM that lacks some disks, and keeps its other disks. Its snapshots are deleted,
  /// because they cannot be reverted without the missing disks.
  private func undefine(_ vm: VM, _ context: StepContext) async throws(ForgeError) {
    let machines = context.machines
    guard !vm.record.state.isOn else { throw .stalePlan(on: node.name) }
    // If the VM's metadata says that it awaits new disks, it is already the replacement VM that an
    // earlier attempt defined, and must stay.
    guard !vm.metadata.replacesLostDisks else { return }
    try await context.gate.powerOff(vm.record)
    try await machines.undefineKeepingDisks(vm)
    machines.inventory.invalidate(node.name)
  }

  /// Throws if a data volume already exists, so that a used disk is never mistaken for a new one.
  private func refuseUnplannedDisks(of domain: DomainDefinition, _ context: StepContext)
    async throws(ForgeError)
  {
    let hypervisor = try context.machines.hypervisor(of: node)
    for data in domain.dataVolumes
    where try await !hypervisor.volumes([data.volume.name], in: data.pool).isEmpty {
      throw keptDisksChangedError
    }
  }

  /// A request for a new plan because the kept disks differ, which happens because planning cannot
  /// list an inactive pool.
  private var keptDisksChangedError: ForgeError {
    var error = ForgeError.stalePlan("its kept disks differ from the plan", on: node.name)
    error.disposition = .replan
    return error
  }

  private func create(
    _ domain: DomainDefinition, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    let blueprint = context.blueprint
    let machines = context.machines
    let pool = try await pool(context) ?? PoolListing([])
    let kept = blueprint.keptVolumes(of: node, among: pool.volumes)
    // The record of the persistent volumes is outdated once the agent runs again.
    let record = blueprint.volumes(node).keptVolumes
    if pool.volumes.contains(record), returning != nil || reinstalling != nil {
      try await context.gate.erase(
        VolumeID(record, in: blueprint.identity.poolName, on: machines.placement[node.name]))
    }
    if let kept, let returning {
      var domain = domain.using(kept)
      domain.metadata = returning
      return try await define(domain, context)
    }
    let hasCheckpoint = pool.volumes.contains(blueprint.volumes(node).checkpoint)
    guard kept == nil, returning == nil, !hasCheckpoint || reinstalling != nil else {
      throw keptDisksChangedError
    }
    try await eraseOrphanedSeed(among: pool.volumes, context)
    let disk = blueprint.diskVolume(node, among: pool.layers)
    var domain = domain
    // A system disk that replaces a missing one gets a different name, so that the missing disk can
    // still be restored under its own name.
    if domain.metadata.replacesLostDisks {
      let now = context.forge.clock.wallMilliseconds / 1000
      domain = domain.using(blueprint.volumes(node).withSystemDisk(createdAt: now))
    }
    try await machines.create(domain, disk: disk, for: node, progress: context.progress)
    return .changed(
      (domain.usesKVM ? "created, KVM" : "created, emulated")
        + (disk.backing == blueprint.baseVolume.name ? "" : ", from the prepared layer"))
  }

  /// Erases the previous generation's seed image if nothing else of that VM exists. A run that is
  /// killed before it defines the domain leaves such an image behind.
  private func eraseOrphanedSeed(
    among names: Set<String>, _ context: StepContext
  ) async throws(ForgeError) {
    let identity = context.blueprint.identity
    let last = identity.volumes(of: node.name, generation: context.blueprint.generation(node) - 1)
    guard names.contains(last.seed), names.isDisjoint(with: [last.disk, last.metadataVolume]) else {
      return
    }
    try await context.gate.erase(
      VolumeID(last.seed, in: identity.poolName, on: context.machines.placement[node.name]))
  }

  /// Gives a VM a new system disk. The domain stays defined throughout, so that its metadata always
  /// protects its other disks.
  private func redefine(
    _ old: VM, as domain: DomainDefinition, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    guard old.metadata.lifecycle.systemDiskWipe != .agreed, !old.record.state.hasLiveMemoryState
    else {
      throw .stalePlan(on: node.name)
    }
    // The hypervisor must not restart a VM whose first boot was interrupted. The `autostart` step
    // enables autostart again later.
    if old.record.autostarts,
      context.spec.hypervisors.contains(where: {
        $0.name == old.record.hypervisor && $0.autostart != nil
      })
    {
      try await context.machines.hypervisor(of: node).setAutostart(false, uuid: old.record.uuid)
    }
    if !old.metadata.hasCompletedFirstBoot { try await context.gate.discardDisk(of: old.record) }
    let volumes = context.blueprint.volumes(node)
    let chain = old.record.systemDisk?.chain.map(\.fileName) ?? []
    var domain = domain.using(volumes.withLatestSystemDisk(among: chain) ?? volumes)
    domain.metadata.inherit(from: old.metadata, keeping: .data)
    if old.metadata.isWipingSystemDisk {
      domain.metadata.lifecycle = old.metadata.lifecycle
      try domain.metadata.apply(.systemDiskReplaced)
      let changes = MachineChange.changes(from: old.metadata, to: domain.metadata)
      if changes.contains(where: \.needsFileSystemChange) { try domain.metadata.apply(.resized) }
    }
    let devices = old.record.extraDevices.map { Loss.Key(.detach, .device($0), of: node.name) }
    let pool = try await pool(context) ?? PoolListing([])
    try await context.gate.incur(devices) { () async throws(ForgeError) in
      await context.machines.recordConsoleBeforeStart(
        of: node, uuid: domain.uuid, on: try context.machines.hypervisor(of: node))
      try await context.machines.create(
        domain, disk: context.blueprint.diskVolume(node, among: pool.layers), for: node,
        progress: context.progress)
    }
    return .changed("started with a new system disk")
  }

  private func define(
    _ domain: DomainDefinition, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    var domain = domain
    let machines = context.machines
    let hypervisor = try machines.hypervisor(of: node)
    if try await machines.findVM(of: node.name) != nil {
      _ = try await StopStep(node: node, mode: .forced).run(context)
    }
    let existingVolumes = try await hypervisor.volumes(
      [domain.diskVolume, domain.seedVolume], in: domain.pool)
    if !existingVolumes.contains(where: { $0.name == domain.seedVolume }) {
      try await machines.uploadSeed(domain.seedVolume, for: node)
    }
    if existingVolumes.contains(where: {
      $0.name == domain.diskVolume && $0.capacity < node.size.disk
    }) {
      try domain.metadata.apply(.disksGrown)
    }
    if domain.metadata.replacesLostDisks {
      // The domain is defined before the disks are created, because only its metadata records which
      // disks are new and may be formatted.
      try await context.gate.define(domain, on: machines.placement[node.name])
      try await machines.createDataDisks(of: domain)
    }
    try await machines.growDisks(of: domain, for: node, from: nil)
    if node.role.isAgent, context.spec.dcos.version.honorsMaintenance {
      try domain.metadata.apply(.drained)
    }
    try await context.gate.define(domain, on: machines.placement[node.name])
    guard !domain.metadata.awaitsNewSystemDisk else {
      var error = ForgeError.stalePlan("its reimage was interrupted", on: node.name)
      error.disposition = .replan
      throw error
    }
    await machines.recordConsoleBeforeStart(of: node, uuid: domain.uuid, on: hypervisor)
    try await context.gate.start(domain, on: machines.placement[node.name])
    let changes = MachineChange.changes(
      from: domain.metadata, to: context.blueprint.metadata(node, comparedTo: domain.metadata))
    guard
      domain.metadata.has(.verification)
        || !changes.contains(where: { $0.need == .keys })
    else {
      throw ForgeError(
        .refused, "has returned with the keys of another state directory",
        on: node.name.description,
        next: [.run("adopt --identity FILE", to: "once it has booted, recover its keys")],
        note: "it accepts the keys that it had until the next \(dcosforge: "up")",
        disposition: .final)
    }
    return .changed("defined over its kept disks")
  }

  private func pool(_ context: StepContext) async throws(ForgeError) -> PoolListing? {
    let machines = context.machines
    return try await machines.inventory.pool(on: machines.placement[node.name], for: node.name)
  }
}
