import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that removes a node's VM, and keeps its disks unless they are in `disks`. Once the VM is
/// off, a wipe is committed here, so that it survives an interruption. The domain is undefined
/// last, because its metadata tells a later run that the removal is unfinished.
struct RemoveStep: Step {
  let node: NodeSpec
  let disks: [VolumeID]
  /// The agents to mark gone, because their recorded IDs are erased with `disks`.
  let formerAgents: [FormerAgent]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    if let vm = try await machines.findVM(of: node.name) {
      guard
        vm.metadata.generation < context.blueprint.generation(node)
          || context.blueprint.request.undoing.contains(node.name)
      else { throw .stalePlan("the VM was recreated after planning", on: node.name) }
      if disks.isEmpty { await flushDisks(of: vm, context) }
      try await context.gate.powerOff(vm.record)
    }
    try await context.commit.store(for: node.name, context)
    var warnings: [String] = []
    let markGone = MarkGoneStep(node: node.name, agents: formerAgents, erasesNow: true)
    // An undo erases first, so that a kill leaves no startable VM whose agent Mesos refuses.
    let isUndo = context.blueprint.request.undoing.contains(node.name)
    if !formerAgents.isEmpty, !isUndo { warnings = try await markGone.run(context).warnings }
    if !disks.isEmpty, formerAgents.isEmpty {
      warnings = try await LostVolumes.advice(afterErasing: disks, context)
    }
    let erased = "erased \(disks.count.of("disk"))"
    guard let vm = try await machines.findVM(of: node.name) else {
      guard !disks.isEmpty else { return .unchanged("the VM no longer exists") }
      try await machines.erase(disks, of: nil)
      return .changed(erased, warnings: warnings)
    }
    guard !disks.isEmpty else {
      try await machines.undefineKeepingDisks(vm)
      return .changed("domain \(vm.record.name); its disks are kept")
    }
    try await machines.erase(disks, of: vm)
    if !formerAgents.isEmpty, isUndo { warnings = try await markGone.run(context).warnings }
    try await context.gate.undefine(vm.record)
    return .changed("domain \(vm.record.name), \(disks.count.of("disk"))", warnings: warnings)
  }

  /// Runs `sync` in the guest if it is reachable, because the node may later return to these disks.
  /// A clean shutdown is avoided, because the Mesos agent could then report the end of the tasks
  /// that ``DrainStep`` deliberately left running.
  private func flushDisks(of vm: VM, _ context: StepContext) async {
    guard vm.record.state == .running, vm.metadata.hasCompletedFirstBoot,
      let hostKey = vm.metadata.parts[.hostKey].flatMap(HostKey.publicKey)
    else { return }
    var keys = context.blueprint.wanted.keys
    keys.hosts[node.name]?.key.publicBytes = hostKey
    let connections = NodeConnections(context.spec, keys: keys, shell: context.forge.shell)
    _ = try? await connections.run(.shell("sync"), on: node, timeout: connections.queryTimeout)
    await connections.close()
  }
}
