import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning

/// A step of `wipe --keep-data-disks` that saves an agent's Mesos ID and reservations, and erases
/// its system disk. Its first update of the VM's metadata commits the wipe. The generation does not
/// change, so that no release of dcosforge mistakes this for a wipe of all disks.
struct WipeSystemDiskStep: Step {
  let agent: NodeSpec
  let savesCheckpoint: Bool
  let isForced: Bool
  let losses: [Loss]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let isResumed = try await machines.vm(of: agent).metadata.isWipingSystemDisk
    var warnings: [String] = []
    if !isResumed {
      if !isForced { try await context.guardAgent(agent, before: "reimage") }
      // Discard any saved Mesos checkpoint, which may remain if restoring a snapshot canceled an
      // earlier `wipe --keep-data-disks`.
      try await AgentCheckpoint(agent, context).discard()
      // Drain before the wipe is committed below, because a drained agent can be reactivated.
      if savesCheckpoint { warnings = try await drain(context) }
      if context.forge.stop.isRaised { throw .stopped }
    }
    try await machines.updateMetadata(of: [agent]) { (metadata) throws(ForgeError) in
      let serials = metadata.dataDisks.map(\.serial)
      try metadata.apply(
        .systemDiskWipeAgreed(dataDisks: serials, savesCheckpoint: savesCheckpoint))
    }
    let metadata = try await machines.vm(of: agent).metadata
    if metadata.lifecycle.systemDiskWipe == .agreed {
      if isResumed { warnings = try await drain(context) }
      try await AgentCheckpoint(agent, context).save()
      try await machines.record(.checkpointSaved, of: [agent])
    }
    let mode: StopMode = isForced || !metadata.hasCompletedFirstBoot ? .forced : .graceful
    _ = try await StopStep(node: agent, mode: mode).run(context)
    try await erase(try await machines.vm(of: agent), context)
    return .changed("erased the system disk", warnings: warnings)
  }

  /// Returns the drain's warnings.
  private func drain(_ context: StepContext) async throws(ForgeError) -> [String] {
    do throws(ForgeError) {
      _ = try await StartStep(node: agent, appliesChanges: false).run(context)
      _ = try await ReachableStep(node: agent).waitForBoot(context.limited(to: context.limits.boot))
    } catch {
      var error = error
      error.next.append(.wipeWithoutCheckpoint(agent.name))
      throw error
    }
    guard !isForced else { return [] }
    let alternative = DrainStep(agent: agent.name).alternative(
      context, skippedBy: "--keep-data-disks --force")
    return try await AgentDrain(agent: agent, alternative: alternative).run(context).warnings
  }

  private func erase(_ vm: VM, _ context: StepContext) async throws(ForgeError) {
    let gate = context.gate
    let identity = context.blueprint.identity
    // The snapshots are deleted before the system disk, so that libvirt also removes them from the
    // data disks.
    for case .snapshot(let name) in losses.map(\.key.object) {
      try await gate.delete(snapshot: name, of: vm.record)
    }
    let system = identity.disks(of: vm)[0].id
    if losses.contains(where: { $0.erasedDisk == system }) {
      try await gate.erase(system, besides: [vm.record.uuid])
    }
    // Erase any seed image and logs that have the volume names of older dcosforge releases, because
    // their replacements have different names and would not overwrite them.
    let old = identity.volumes(of: vm)
    guard old.seed != context.blueprint.volumes(agent).seed else { return }
    let names = try await context.machines.volumes(on: context.machines.hypervisor(of: agent))
    for name in names where old.contains(name) {
      try await gate.erase(VolumeID(name, in: system.pool, on: system.hypervisor))
    }
  }
}
