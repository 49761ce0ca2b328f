import ForgeClusterAccess
import ForgeModel
import ForgePlanning
import ForgePorts

/// Creates a node's VM, or starts the existing one.
struct MachineStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let domain = try await machines.definition(of: node)
    let domains = try await machines.inventory.domains(of: node.name)
    switch context.blueprint.transition(node, among: domains) {
    case .keep:
      return .unchanged("running")
    case .start(_, let changes):
      try await start(domain, redefine: !changes.isEmpty, among: domains, context)
      return .changed(
        changes.isEmpty
          ? "started" : "started with " + changes.map(\.description).joined(separator: ", "))
    case .replace, .changed, .foreign:
      throw .stalePlan(on: node.name)
    case .remake(let record, _):
      try await machines.deleteUnfinished(record, of: node)
      if record.hypervisor != machines.placement[node.name] {
        _ = try await machines.deleteVolumes(
          of: node.name, before: .max, on: record.hypervisor, domains)
      }
      machines.inventory.invalidate(node.name)
      return try await create(domain, context)
    case .create:
      return try await create(domain, context)
    }
  }

  private func start(
    _ definition: DomainDefinition, redefine: Bool, among domains: [DomainRecord],
    _ context: StepContext
  ) async throws(ForgeError) {
    let hypervisor = try context.machines.hypervisor(of: node)
    let own = context.blueprint.identity.domain(of: node.name, among: domains)
    let plain = context.blueprint.volumes(node, format: .plain)
    let domain = own?.record.diskName == plain.disk ? definition.using(plain) : definition
    if try await pool(context)?.volumes.contains(domain.seedVolume) == false {
      try await context.machines.uploadSeed(of: domain, for: node)
    }
    if redefine {
      try await hypervisor.defineDomain(
        domain.markedAsBooted(awaitsProof: own?.mark.awaitsProof ?? false))
    }
    try await hypervisor.startDomain(uuid: domain.uuid)
  }

  private func create(
    _ domain: DomainDefinition, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    let (blueprint, machines) = (context.blueprint, context.machines)
    let pool = try await pool(context) ?? PoolListing([])
    // A console log shows that a VM ran on the disk: somebody else undefined its domain.
    let formats = MachineVolumes.Format.allCases.map { blueprint.volumes(node, format: $0) }
    if let kept = formats.first(where: { pool.volumes.isSuperset(of: [$0.disk, $0.console]) }) {
      let (domain, hypervisor) = (domain.using(kept), try machines.hypervisor(of: node))
      if !pool.volumes.contains(domain.seedVolume) {
        try await machines.uploadSeed(of: domain, for: node)
      }
      try await hypervisor.defineDomain(domain.markedAsBooted(awaitsProof: false))
      try await hypervisor.startDomain(uuid: domain.uuid)
      return .changed("redefined with its existing disk")
    }
    let disk = blueprint.diskVolume(node, among: pool.layers)
    try await machines.create(domain, disk: disk, for: node, progress: context.progress)
    return .changed(
      (domain.usesKVM ? "created, KVM" : "created, emulated")
        + (disk.backing == blueprint.baseVolume.name ? "" : ", from the prepared layer"))
  }

  private func pool(_ context: StepContext) async throws(ForgeError) -> PoolListing? {
    let machines = context.machines
    return try await machines.inventory.pool(on: machines.placement[node.name], for: node.name)
  }
}

extension DomainDefinition {
  /// Marked as past its first boot, so that no later run recreates its disk.
  ///
  /// Unless it `awaitsProof`, the quorum guard counts it as a possible member of the ensemble.
  fileprivate func markedAsBooted(awaitsProof: Bool) -> DomainDefinition {
    var domain = self
    domain.mark.hasAnswered = true
    domain.mark.awaitsProof = awaitsProof
    return domain
  }
}
