import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// Builds a prepared layer: a temporary VM with the node's name and address gets the prerequisites,
/// is sealed, powers off and is undefined; its disk stays.
///
/// The VM is marked as temporary from its definition on, so after any interruption the next step or
/// run replaces it with the node's own.
struct PreparedLayerStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    do throws(ForgeError) {
      return try await build(context)
    } catch {
      guard error.category != .interrupted else { throw error }
      throw error.addingAdvice(
        "VMs use the base image instead; --no-prepared-layer skips this step")
    }
  }

  private func build(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let layer = context.blueprint.layer(node)
    let hypervisor = try machines.hypervisor(of: node)
    // An earlier attempt may have succeeded unnoticed, and disks may be backed by its layer.
    if try await machines.isSealed(layer, on: hypervisor) {
      return .unchanged("\(layer.disk.name) already exists")
    }
    switch context.blueprint.transition(node, among: try await context.forge.hypervisors.domains())
    {
    case .create: break
    case .remake(let record, _): try await machines.deleteUnfinished(record, of: node)
    case .keep, .start, .restart, .replace, .changed, .foreign: throw .stalePlan(on: node.name)
    }
    let builder = layer.builder(inPlaceOf: try await machines.definition(of: node))
    let host = machines.placement[node.name]
    // Its marker, or the layer itself, was deleted: a new one would have other blocks.
    if let disk = try await context.gate.overlays(
      of: VolumeID(layer.disk.name, in: builder.pool, on: host)
    ).first {
      return .unchanged(
        "VMs use the base image",
        warnings: [
          "\(layer.disk.name) or its .sealed marker is missing, and it backs \(disk.fileName), "
            + "so it is not rebuilt"
        ])
    }
    for name in [layer.seal.name, layer.disk.name] {
      try await context.gate.erase(VolumeID(name, in: builder.pool, on: host))
    }
    try await machines.create(builder, disk: layer.disk, for: node, progress: context.progress)
    context.progress("booting")
    _ = try await ReachableStep(node: node).waitForBoot(context.limited(to: context.limits.boot))
    _ = try await PrerequisitesStep(node: node).run(context)
    context.progress("sealing")
    let result = try await context.run(.seal, on: node, timeout: context.limits.boot)
    try SealReport.check(result, on: node.name)
    await context.connections.close(node.name)
    try await waitForPowerOff(builder, on: hypervisor, context.limited(to: context.limits.boot))
    machines.inventory.invalidate(node.name)
    try await context.gate.undefine(try await machines.vm(of: node).record)
    try await hypervisor.createVolume(layer.seal, in: builder.pool)
    return .changed(layer.disk.name)
  }

  private func waitForPowerOff(
    _ domain: DomainDefinition, on hypervisor: any Hypervisor, _ context: StepContext
  ) async throws(ForgeError) {
    try await context.forge.poll(until: context.deadline, every: .fixed(.seconds(2))) {
      () async throws(ForgeError) -> PollResult<Void> in
      let state = try await hypervisor.domains().first { $0.uuid == domain.uuid }?.state
      if state == .shutoff { return .done(()) }
      let status = "the domain is \(state?.rawValue ?? "gone")"
      return .pending(
        status,
        ForgeError(
          .timeout, "did not power off", on: node.name.description, observed: status,
          disposition: .final))
    }
  }
}
