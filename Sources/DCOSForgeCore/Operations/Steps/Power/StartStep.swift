import ForgeClusterAccess
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgePorts

/// A step that starts or resumes an existing VM, with its network link up.
struct StartStep: Step {
  let node: NodeSpec
  /// Whether to resize the VM to match the cluster file, which shuts a running VM down first.
  let appliesChanges: Bool

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let blueprint = context.blueprint
    let vm = try await machines.vm(of: node)
    let hypervisor = try context.forge.hypervisors.named(vm.record.hypervisor)
    let changes =
      appliesChanges ? blueprint.transition(node, among: [vm.record]).appliedChanges : []

    let volumes = blueprint.identity.volumes(of: vm)
    let pool = try await machines.inventory.pool(on: vm.record.hypervisor, for: node.name)
    // Recreate a missing cloud-init seed image only if the node has not been wiped since this VM
    // was created. The image contains the node's SSH host key, which a wipe replaces.
    if pool?.volumes.contains(volumes.seed) == false,
      vm.metadata.generation == blueprint.generation(node)
    {
      try await machines.uploadSeed(volumes.seed, for: node)
    }
    if !changes.isEmpty {
      if vm.record.state.isOn, !vm.metadata.awaitsQuorumVerification {
        try await context.guardQuorum(without: node, before: "restart")
      }
      _ = try await StopStep(node: node, mode: .graceful).run(context)
      let wanted = try await machines.definition(of: node).using(volumes)
      try await resize(to: wanted, from: vm, changes, context)
    }
    var record = vm.record
    if !changes.isEmpty {
      record.state = .shutoff
      record.isDetached = false
    }
    if !record.state.hasLiveMemoryState {
      await machines.recordConsoleBeforeStart(of: node, uuid: record.uuid, on: hypervisor)
    }
    do throws(ForgeError) {
      try await context.gate.start(record)
    } catch {
      throw record.state == .saved ? advisingDiscard(after: error) : error
    }
    machines.inventory.invalidate(node.name)

    guard changes.isEmpty else {
      return .changed("started with " + changes.map(\.description).joined(separator: ", "))
    }
    return switch vm.record.state {
    case .running where vm.record.isDetached: .changed("attached to its bridge")
    case .running: vm.record.isLinkDown ? .changed("link is up") : .unchanged("running")
    case .paused, .saved: .changed("resumed")
    case .shutoff, .crashed: .changed("started")
    }
  }

  /// Adds the remedy of discarding the saved state to any unrecognized hypervisor error, because
  /// QEMU has many messages for a state that it cannot load.
  private func advisingDiscard(after error: ForgeError) -> ForgeError {
    guard error.category == .hypervisor, error.disposition != .retry,
      !error.needs(.startHypervisor), !error.needs(.freeSpace),
      KnownFaults.of(error) == nil
    else { return error }
    return ForgeError(
      .hypervisor, "cannot resume from its saved state", on: "\(node.name)",
      observed: error.observed, next: [.discardSavedState("\(node.name)")],
      code: .savedStateUnloadable)
  }

  /// Resizes a VM that is off. The domain is redefined last, so that a later run finds the same
  /// changes if this one is interrupted.
  private func resize(
    to wanted: DomainDefinition, from vm: VM, _ changes: [MachineChange],
    _ context: StepContext
  ) async throws(ForgeError) {
    var domain = wanted
    domain.metadata = vm.metadata
    domain.metadata.parts = wanted.metadata.parts
    domain.metadata.keepSystemDiskSettings(of: vm.metadata)
    if node.role != .bootstrap { try domain.metadata.apply(.resized) }
    if changes.contains(where: \.needsFileSystemChange) {
      try await context.machines.growDisks(of: domain, for: node, from: vm.metadata)
      try domain.metadata.apply(.disksGrown)
    }
    try await context.gate.resize(vm.record, to: domain, parts: Set(changes.map(\.part)))
  }
}
