import ForgeModel
import ForgeNodeProtocol

/// The planner for `wipe --keep-data-disks`, which keeps a node's data disks and generation.
struct SystemDiskWipePlanner {
  let request: Request
  let assessor: LossAssessor
  let step: StepFactory

  func steps(_ nodeState: NodeState) -> [PlannedStep] {
    guard nodeState.keepsDataDisks else { return [] }
    let name = nodeState.node.name
    let isAgent = nodeState.node.role.isAgent
    let recovery = step(
      .recoverAgent(name, volumes: Set(nodeState.agent?.volumes.map(\.id) ?? [])),
      reason: "must return with its persistent volumes")
    guard let vm = nodeState.vmLosingSystemDisk else { return isAgent ? [recovery] : [] }
    let isForced = request.keepingDataDisks.contains(name) && request.force
    let listed = try? nodeState.systemVolumes?.get()
    // A checkpoint that can be read is saved, even again. Otherwise, only `--force` gives it up.
    let savesCheckpoint =
      !vm.metadata.isCheckpointFinal
      && (listed != nil || !vm.metadata.isPastCheckpoint && !isForced)
    let mounts = vm.metadata.dataDisks.map(\.mount).joined(separator: ", ")
    var systemDiskWipe = step(
      .systemDiskWipe(name, savesCheckpoint: savesCheckpoint, isForced: isForced),
      reason: "erase the system disk" + (mounts.isEmpty ? "" : "; keep \(mounts)"))
    if request.keepingDataDisks.count > 1 { systemDiskWipe.reason += "; one agent at a time" }
    systemDiskWipe.losses = assessor.losses(keepingDataDisks: vm, volumes: listed?.ids ?? [])
    if !savesCheckpoint, !vm.metadata.isPastCheckpoint {
      let detail = "any reservations and persistent volumes on its system disk, which is unreadable"
      systemDiskWipe.losses.append(Loss(.erase, .data, of: name, detail))
    } else if listed == nil, isAgent, !systemDiskWipe.erasedDisks.isEmpty,
      vm.metadata.mayHaveVolumes
    {
      let detail = "any persistent volumes on its system disk, which cannot be listed now"
      systemDiskWipe.losses.append(Loss(.erase, .data, of: name, detail))
    }
    guard !isAgent else { return [systemDiskWipe, recovery] }
    // Replacing an agent's system disk waits until the bootstrap node and the masters are
    // reachable. Replacing the system disk of one of those nodes must not wait for that.
    systemDiskWipe.requires.removeAll { $0.kind == .reachable }
    systemDiskWipe.after = []
    return [systemDiskWipe]
  }
}

extension VMMetadata {
  /// Whether the Mesos agent has not run since its checkpoint was saved.
  var isCheckpointFinal: Bool {
    lifecycle.systemDiskWipe == .erasing
      || lifecycle.systemDiskWipe == .recovering && awaitsDiskSetup
  }
}
