package import ForgeModel

/// The planner's decisions for one step, apart from its node or hypervisor.
package enum StepArguments: Hashable, Sendable {
  /// A new VM. `returning` is its metadata if it reuses the disks of an earlier VM.
  case machine(returning: VMMetadata?)
  /// The metadata of a VM that gets a new system disk and keeps its data disks.
  case newSystemDisk(VMMetadata)
  /// A `stage-backup` that also unpacks the overlay network's replicated log.
  case stageOverlay
  /// A new plan in place of the VM's creation, once the storage pool can be listed.
  case replan
  /// A prepared layer. `isStaged` is true if it contains DC/OS's unpacked packages.
  case layer(isStaged: Bool)
  case saveSurvivor(among: [NodeName])
  /// The removal of a VM, with the agents to mark gone before their disks are erased.
  case remove(markingGone: [FormerAgent])
  case markGone([FormerAgent])
  /// The erasure of old disks, after another check that the quorum holds without each master in
  /// `guarding`.
  case eraseDisks(guarding: [NodeName])
  /// A deletion of disks. `keptAgents` are the former agents on them, which are marked gone.
  case deleteDisks(keptAgents: [VMMetadata])
  case reimage(savesCheckpoint: Bool, isForced: Bool)
  /// The persistent volumes that a reimaged agent must have again, as far as the run saw them.
  case recoverAgent(volumes: Set<String>)
  /// The hypervisors that have leftover copies of a migrated VM's disks.
  case recordMigration(copiesOn: [String])
  case stop(StopMode)
  /// A start. Unless `appliesChanges`, the VM keeps its definition whatever the cluster file says.
  case start(appliesChanges: Bool)
  case restart(StopMode, appliesChanges: Bool)
  /// An action on a snapshot. `name` is its name in libvirt, rather than the operator's label.
  case snapshot(SnapshotAction, name: String)
  /// A teardown. With `keepsImage`, the pool stays with its base images and prepared layers.
  case destroy(keepsImage: Bool)
  /// A wait for the node. With `isAssumedInstalled`, only the VM's metadata says that DC/OS is
  /// installed, which the step then verifies.
  case reachable(isAssumedInstalled: Bool)
  /// The agents that left the cluster file, and those that an earlier upgrade left unfinished.
  case upgradeGate(leaving: Set<IPv4Address>, excused: Set<IPv4Address>)
  /// The nodes whose configuration a recovered installer must reproduce, and the versions that need
  /// an upgrade script.
  case generate(referenceNodes: [NodeName], upgradesFrom: [DCOSVersion])
  case resync(awaitsQuorum: Bool)
  case upgradeMasters(from: [DCOSVersion])
  case health(excluded: Set<NodeName>)
  /// The agents for the trial, and the nodes that the health check after a slow trial skips.
  case trial(agents: [NodeName], excluded: Set<NodeName>)
}

/// An agent whose disks the run erases.
package struct FormerAgent: Hashable, Sendable {
  package var metadata: VMMetadata
  /// The hypervisor that has the agent's disks.
  package let hypervisor: String
  /// Whether any agent that Mesos lists at this agent's address can be taken to be this one.
  package let ownsAddress: Bool
}

extension FormerAgent {
  /// Creates the agent of `vm`. A valid `id`, as the agent reported it, overrides the metadata's.
  init(_ vm: VM, id: String?) {
    self.init(metadata: vm.metadata, hypervisor: vm.record.hypervisor, ownsAddress: true)
    if let id, VMMetadata.isAgentID(id) { metadata.agentID = id }
  }
}

package enum SnapshotAction: Sendable { case create, revert, delete }

package enum StopMode: Sendable {
  /// A shutdown of the guest, which fails if the guest does not comply.
  case graceful
  /// A shutdown, then a power-off if needed. The quorum is not checked before a master stops.
  case forced
  /// A shutdown, then a power-off if needed. A master stops only if the others keep their quorum.
  case guarded
  /// A power-off without a shutdown.
  case immediate
}

extension PlannedStep {
  func with(_ arguments: StepArguments) -> PlannedStep {
    var step = self
    step.arguments = arguments
    return step
  }
}
