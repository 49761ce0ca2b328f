import ForgeClusterAccess
import ForgeModel
import ForgePlanning
import ForgePorts

/// Starts or resumes an existing VM, with its network link up.
struct StartStep: Step {
  let node: NodeSpec
  /// Whether the VM gets the size that the cluster file has; a running one is shut down for that.
  let appliesChanges: Bool

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let (vm, hypervisor) = (try await machines.vm(of: node), try machines.hypervisor(of: node))
    let changes =
      appliesChanges ? context.blueprint.transition(node, among: [vm.record]).appliedChanges : []

    var domain = try await machines.definition(of: node)
    let plain = context.blueprint.volumes(node, format: .plain)
    if vm.record.diskName == plain.disk { domain = domain.using(plain) }
    let pool = try await machines.inventory.pool(on: vm.record.hypervisor, for: node.name)
    if pool?.volumes.contains(domain.seedVolume) == false {
      try await machines.uploadSeed(of: domain, for: node)
    }
    if !changes.isEmpty {
      _ = try await StopStep(node: node, isForced: false).run(context)
      try await redefine(domain, from: vm.mark, changes, context)
    }
    if vm.record.isLinkDown { try await hypervisor.setLinkUp(uuid: vm.record.uuid) }
    try await hypervisor.startDomain(uuid: vm.record.uuid)
    machines.inventory.invalidate(node.name)

    guard changes.isEmpty else {
      return .changed("started with " + changes.map(\.description).joined(separator: ", "))
    }
    return switch vm.record.state {
    case .running: vm.record.isLinkDown ? .changed("link is up") : .unchanged("running")
    case .paused: .changed("resumed")
    case .shutoff, .crashed: .changed("started")
    }
  }

  /// The definition comes last: until then, a later run finds the same changes.
  private func redefine(
    _ wanted: DomainDefinition, from old: OwnershipMark, _ changes: [MachineChange],
    _ context: StepContext
  ) async throws(ForgeError) {
    let hypervisor = try context.machines.hypervisor(of: node)
    var domain = wanted
    domain.mark = old
    domain.mark.parts = wanted.mark.parts
    if changes.contains(where: \.concernsDisks) {
      var disk = context.blueprint.diskVolume(node)
      disk.name = domain.diskVolume
      try await hypervisor.ensureVolume(disk, in: domain.pool)
      try await context.machines.ensureDataVolumes(of: domain, for: node)
      domain.mark.pending.insert(.disks)
    }
    try await hypervisor.defineDomain(domain)
  }
}
