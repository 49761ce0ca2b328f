import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that creates, reverts to or deletes the libvirt snapshot of each VM.
struct SnapshotStep: Step {
  let action: SnapshotAction
  let name: String
  let losses: [Loss]

  /// The most concurrent libvirt calls, because a call's timeout also runs while it is queued.
  private static let atOnce = 16

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    try await context.commit.recordRestore(context)
    let domains = try await context.forge.hypervisors.domains()
    let vms = context.blueprint.identity.owned(among: domains)
    let byNode = Dictionary(vms.map { ($0.metadata.node, $0) }) { first, _ in first }
    let drains = action == .revert ? try await context.drainsToKeep(of: vms) : [:]
    // Drained agents go first, so that the restore is unfinished while one lacks its record.
    let present = context.spec.nodes.filter { byNode[$0.name] != nil }
    let staying = present.filter { !retires($0.name) }
    let drained = staying.filter { drains[$0.name] != nil }
    let nodes =
      drained + staying.filter { drains[$0.name] == nil } + present.filter { retires($0.name) }
    // A revert takes the record of access in a VM's metadata back until it is written again. One VM
    // goes first, so that some VM has it whenever the run is killed.
    let access = context.blueprint.access
    let firstCount = action == .revert ? 1 : 0
    if firstCount > 0 {
      try await context.machines.updateMetadata(of: nodes) { access.write(to: &$0) }
    }
    var results: [NodeName: Result<Void, ForgeError>] = [:]
    let split = max(firstCount, drained.count)
    for batch in [nodes.prefix(split), nodes.dropFirst(split)] {
      let finished = await context.connections.onEach(Array(batch), atOnce: Self.atOnce) {
        (node) async throws(ForgeError) in
        if let vm = byNode[node.name] { try await run(on: vm, drains[node.name], context) }
      }
      results.merge(finished) { $1 }
      guard finished.values.allSatisfy({ (try? $0.get()) != nil }) else { break }
    }
    for node in nodes {
      guard case .failure(var error)? = results[node.name] else { continue }
      if action == .revert, let label = byNode[node.name]?.metadata.pendingSnapshotRestore {
        error.subject = node.name.description
        error.next.append(
          error.disposition == .retry ? .resumeRestore(of: label) : .abandonRestore(of: label))
      }
      // QEMU rejects the ID of the job, which libvirt derives from the snapshot's name.
      if action == .delete, name.contains(/[^A-Za-z0-9._-]/), error.disposition != .retry,
        byNode[node.name]?.record.state.isOn == true
      {
        error.note = "libvirt may delete a snapshot of dcosforge 0.1.0 only from stopped VMs"
        error.next.insert(.run("stop", to: "stop the cluster first"), at: 0)
      }
      throw error
    }
    if action == .revert { await context.markKeptDisks() }
    return .changed(vms.count.of("VM"))
  }

  private func retires(_ node: NodeName) -> Bool {
    losses.contains { $0.key == Loss.Key(.detach, .vm, of: node) }
  }

  private func run(on vm: VM, _ drain: DrainRecord?, _ context: StepContext)
    async throws(ForgeError)
  {
    switch action {
    case .create:
      try await context.forge.hypervisors.named(vm.record.hypervisor)
        .createSnapshot(name, uuid: vm.record.uuid)
    case .revert where retires(vm.metadata.node):
      try await context.machines.undefineKeepingDisks(vm)
    case .revert:
      // The pools of the VM's data disks are recorded first, so that later runs can find the disks
      // that were added after the snapshot, which reverting detaches.
      try await context.machines.writer.recordDataPools(of: vm.metadata, on: vm.record.hypervisor)
      try await context.gate.revert(vm.record, to: name)
      try await context.reinstate(drain, of: vm.metadata.node)
      guard let node = context.spec.node(vm.metadata.node) else { return }
      context.machines.inventory.invalidate(node.name)
      let access = context.blueprint.access
      try await context.machines.updateMetadata(of: [node]) { access.write(to: &$0) }
    case .delete: try await context.gate.delete(snapshot: name, of: vm.record)
    }
  }
}
