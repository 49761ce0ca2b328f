import ForgeClusterAccess
import ForgeDCOS
import ForgeModel
import ForgePlanning
import ForgePorts

/// Creates a node's VM, or starts the existing one.
struct MachineStep: Step {
  let node: NodeSpec
  /// The metadata of a node that returns with its kept disks.
  let returning: OwnershipMark?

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
    let kept = blueprint.keptVolumes(of: node, among: pool.volumes)
    if let kept, let returning {
      var domain = domain.using(kept)
      domain.mark = returning
      return try await define(domain, context)
    }
    // Planning cannot list an inactive pool.
    guard kept == nil, returning == nil else {
      var error = ForgeError.stalePlan("its kept disks differ from the plan", on: node.name)
      error.disposition = .replan
      throw error
    }
    let disk = blueprint.diskVolume(node, among: pool.layers)
    try await machines.create(domain, disk: disk, for: node, progress: context.progress)
    return .changed(
      (domain.usesKVM ? "created, KVM" : "created, emulated")
        + (disk.backing == blueprint.baseVolume.name ? "" : ", from the prepared layer"))
  }

  /// Defines and starts a VM over the disks that an earlier one has left.
  private func define(
    _ domain: DomainDefinition, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    var domain = domain
    let machines = context.machines
    let hypervisor = try machines.hypervisor(of: node)
    if try await machines.findVM(of: node.name) != nil {
      _ = try await StopStep(node: node, mode: .forced).run(context)
    }
    let there = try await hypervisor.volumes(
      [domain.diskVolume, domain.seedVolume], in: domain.pool)
    if !there.contains(where: { $0.name == domain.seedVolume }) {
      try await machines.uploadSeed(domain.seedVolume, for: node)
    }
    if there.contains(where: { $0.name == domain.diskVolume && $0.capacity < node.size.disk }) {
      domain.mark.pending.insert(.disks)
    }
    try await machines.growDisks(of: domain, for: node, from: nil)
    if node.role.isAgent, context.spec.dcos.version.drainsAgents {
      domain.mark.pending.insert(.reactivation)
    }
    try await context.gate.define(domain, on: machines.placement[node.name])
    await machines.noteConsole(of: node, uuid: domain.uuid, on: hypervisor)
    try await context.gate.start(domain, on: machines.placement[node.name])
    let changes = MachineChange.changes(from: domain.mark, to: context.blueprint.mark(node))
    guard domain.mark.pending.contains(.verification) || changes.allSatisfy({ $0.need == .live })
    else {
      throw ForgeError(
        .refused, "has returned with the keys of another state directory",
        on: node.name.description,
        next: [.run("adopt --identity FILE", to: "once it has booted, recover its keys")],
        disposition: .final)
    }
    return .changed("defined over its kept disks")
  }

  private func pool(_ context: StepContext) async throws(ForgeError) -> PoolListing? {
    let machines = context.machines
    return try await machines.inventory.pool(on: machines.placement[node.name], for: node.name)
  }
}
