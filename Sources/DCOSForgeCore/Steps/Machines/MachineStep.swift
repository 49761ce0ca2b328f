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
    case .start, .restart:
      return try await StartStep(node: node, appliesChanges: true).run(context)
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

  private func create(
    _ domain: DomainDefinition, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    let (blueprint, machines) = (context.blueprint, context.machines)
    let pool = try await pool(context) ?? PoolListing([])
    // A console log shows that a VM ran on the disk: somebody else undefined its domain.
    let formats = MachineVolumes.Format.allCases.map { blueprint.volumes(node, format: $0) }
    if let kept = formats.first(where: { pool.volumes.isSuperset(of: [$0.disk, $0.console]) }) {
      var domain = domain.using(kept)
      let hypervisor = try machines.hypervisor(of: node)
      if !pool.volumes.contains(domain.seedVolume) {
        try await machines.uploadSeed(of: domain, for: node)
      }
      try await machines.ensureDataVolumes(of: domain, for: node)
      // The disk is past its first boot, and its master may belong to the ensemble.
      (domain.mark.hasAnswered, domain.mark.awaitsProof) = (true, false)
      try await hypervisor.defineDomain(domain)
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
