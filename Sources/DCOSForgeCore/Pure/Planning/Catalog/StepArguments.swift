package import ForgeModel

/// The planner's decisions for one step, apart from its node or hypervisor.
package enum StepArguments: Hashable, Sendable {
  /// `returning` is the metadata to use if the VM is defined over the disks of an earlier VM, and
  /// is nil for a VM with new disks.
  case machine(returning: VMMetadata?)
  /// The VM is reinstalled on a new system disk with this metadata, and keeps the data disks that
  /// were already in use.
  case newSystemDisk(VMMetadata)
  /// The `stage-backup` step also unpacks the overlay network's replicated log from the backup.
  case stageOverlay
  /// The `machine` step creates no VM, but makes dcosforge compute a new plan once the storage pool
  /// can be listed.
  case replan
  /// `isStaged` is true if the prepared disk image for new VMs contains DC/OS's unpacked packages.
  case layer(isStaged: Bool)
  case saveSurvivor(among: [NodeName])
  /// The listed agents are marked gone in Mesos right after the drain.
  ///
  /// Agents are listed only if the next step erases their disks.
  case drain(thenMarkingGone: [FormerAgent])
  case markGone([FormerAgent])
  /// Before the disks are erased, the step checks again that the other masters keep their quorum
  /// without each listed master.
  case eraseDisks(guarding: [NodeName])
  /// `keptAgents` are agents of which only disks remain, and they are marked gone in Mesos because
  /// those disks are erased.
  case deleteDisks(keptAgents: [VMMetadata])
  case reimage(savesCheckpoint: Bool, isForced: Bool)
  /// `volumes` has the IDs of the persistent volumes that the agent had, as far as this run
  /// observed them.
  case recoverAgent(volumes: Set<String>)
  /// `copiesOn` names the hypervisors that have leftover copies of the VM's disks.
  case recordMigration(copiesOn: [String])
  case stop(StopMode)
  /// If `appliesChanges` is false, the VM starts with its current definition, regardless of the
  /// cluster file.
  case start(appliesChanges: Bool)
  case restart(StopMode, appliesChanges: Bool)
  /// `name` is the snapshot's name in libvirt, rather than the operator's label.
  case snapshot(SnapshotAction, name: String)
  /// If `keepsImage` is true, the pool is kept with its base images and the prepared disk images
  /// built on them.
  case destroy(keepsImage: Bool)
  /// `isAssumedInstalled` is true if only the VM's metadata says that DC/OS is installed, which the
  /// step verifies once the node responds.
  case reachable(isAssumedInstalled: Bool)
  /// `leaving` has the agents that were removed from the cluster file, and `excused` has those that
  /// an earlier upgrade left unfinished.
  case upgradeGate(leaving: Set<IPv4Address>, excused: Set<IPv4Address>)
  /// An installer that was rebuilt from a node's packages must reproduce the DC/OS configuration of
  /// `referenceNodes`.
  ///
  /// `upgradesFrom` has the DC/OS versions that need an upgrade script.
  case generate(referenceNodes: [NodeName], upgradesFrom: [DCOSVersion])
  case resync(awaitsQuorum: Bool)
  case upgradeMasters(from: [DCOSVersion])
  case health(excluded: Set<NodeName>)
  /// A test task runs on each of `agents`.
  ///
  /// If the test is slow, a health check follows, which skips the nodes in `excluded`.
  case trial(agents: [NodeName], excluded: Set<NodeName>)
}

/// An agent whose disks the run erases.
package struct FormerAgent: Hashable, Sendable {
  package var metadata: VMMetadata
  /// The agent's disks are on this hypervisor.
  package let hypervisor: String
  /// If true, any agent that Mesos lists at this agent's address can be taken to be this agent.
  package let ownsAddress: Bool
}

extension FormerAgent {
  /// `id` is the agent ID that the agent itself reported, and overrides the ID in the metadata if
  /// it is valid.
  init(_ vm: VM, id: String?) {
    self.init(metadata: vm.metadata, hypervisor: vm.record.hypervisor, ownsAddress: true)
    if let id, VMMetadata.isAgentID(id) { metadata.agentID = id }
  }
}

package enum SnapshotAction: Sendable { case create, revert, delete }

package enum StopMode: Sendable {
  /// The step fails if the guest does not shut down.
  case graceful
  /// The VM is powered off if the guest does not shut down, and a master is stopped without
  /// checking that the others keep their quorum.
  case forced
  /// This is like `forced`, except that a master is stopped only if the other masters keep their
  /// quorum.
  case guarded
  /// The VM is powered off without a shutdown.
  case immediate
}

extension PlannedStep {
  func with(_ arguments: StepArguments) -> PlannedStep {
    var step = self
    step.arguments = arguments
    return step
  }
}
