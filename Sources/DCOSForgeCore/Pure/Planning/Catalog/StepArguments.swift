package import ForgeModel

/// The planner's decisions for one step, apart from its node or hypervisor.
package enum StepArguments: Hashable, Sendable {
  /// The step creates a VM. If the VM reuses the disks of an earlier VM, `returning` is the
  /// metadata to give it, and otherwise it is nil.
  case machine(returning: VMMetadata?)
  /// The VM is reinstalled on a new system disk with this metadata, and keeps the data disks that
  /// were already in use.
  case newSystemDisk(VMMetadata)
  /// The `stage-backup` step also unpacks the overlay network's replicated log from the backup.
  case stageOverlay
  /// The step that normally creates a VM instead makes dcosforge compute a new plan, once the
  /// storage pool can be listed.
  case replan
  /// The step builds the shared disk image from which new VMs are created. `isStaged` is true if
  /// that image contains DC/OS's unpacked packages.
  case layer(isStaged: Bool)
  case saveSurvivor(among: [NodeName])
  /// The step removes a VM, and marks the listed agents gone before it erases their disks.
  case remove(markingGone: [FormerAgent])
  case markGone([FormerAgent])
  /// The step erases the old disks of wiped nodes. It first checks again, for each master in
  /// `guarding`, that the other masters keep their quorum without it.
  case eraseDisks(guarding: [NodeName])
  /// The step deletes disks. `keptAgents` are former agents of which only disks remain. They are
  /// marked gone in Mesos because the step erases those disks.
  case deleteDisks(keptAgents: [VMMetadata])
  case reimage(savesCheckpoint: Bool, isForced: Bool)
  /// The step waits until an agent whose system disk was replaced is active again and has its
  /// persistent volumes. `volumes` has the IDs of those volumes, as far as this run observed them.
  case recoverAgent(volumes: Set<String>)
  /// The step records that a VM has moved to another hypervisor. `copiesOn` names the hypervisors
  /// that have leftover copies of the VM's disks.
  case recordMigration(copiesOn: [String])
  case stop(StopMode)
  /// The step starts a VM. If `appliesChanges` is false, the VM starts with its current definition,
  /// regardless of the cluster file.
  case start(appliesChanges: Bool)
  case restart(StopMode, appliesChanges: Bool)
  /// The step acts on a VM's snapshot. `name` is the snapshot's name in libvirt, rather than the
  /// operator's label.
  case snapshot(SnapshotAction, name: String)
  /// The step removes the cluster's VMs, volumes, pool and network from a hypervisor. If
  /// `keepsImage` is true, the pool is kept with its base images and the prepared disk images built
  /// on them.
  case destroy(keepsImage: Bool)
  /// The step waits until the node responds. `isAssumedInstalled` is true if only the VM's metadata
  /// says that DC/OS is installed, which the step then verifies.
  case reachable(isAssumedInstalled: Bool)
  /// The step checks that the cluster is ready for an upgrade. `leaving` has the agents that were
  /// removed from the cluster file, and `excused` has those that an earlier upgrade left
  /// unfinished.
  case upgradeGate(leaving: Set<IPv4Address>, excused: Set<IPv4Address>)
  /// The step generates DC/OS's installation files, with an upgrade script for each version in
  /// `upgradesFrom`. If the installer was reconstructed from a node's packages, the result must
  /// match the DC/OS configuration of `referenceNodes`.
  case generate(referenceNodes: [NodeName], upgradesFrom: [DCOSVersion])
  case resync(awaitsQuorum: Bool)
  case upgradeMasters(from: [DCOSVersion])
  case health(excluded: Set<NodeName>)
  /// A test task runs on each of `agents`. If the test is slow, a health check follows, which skips
  /// the nodes in `excluded`.
  case trial(agents: [NodeName], excluded: Set<NodeName>)
}

/// An agent whose disks the run erases.
package struct FormerAgent: Hashable, Sendable {
  package var metadata: VMMetadata
  /// The agent's disks are on this hypervisor.
  package let hypervisor: String
  /// This is true if the agent's IP address identifies it, so that any agent that Mesos lists at
  /// that address can be taken to be this one.
  package let ownsAddress: Bool
}

extension FormerAgent {
  /// Describes the agent in `vm`, whose disks the run erases. `id` is the Mesos agent ID that the
  /// agent itself reported, which overrides the ID in the VM's metadata if it is valid.
  init(_ vm: VM, id: String?) {
    self.init(metadata: vm.metadata, hypervisor: vm.record.hypervisor, ownsAddress: true)
    if let id, VMMetadata.isAgentID(id) { metadata.agentID = id }
  }
}

package enum SnapshotAction: Sendable { case create, revert, delete }

package enum StopMode: Sendable {
  /// The guest is asked to shut down, and stopping the VM fails if it does not.
  case graceful
  /// The VM is powered off if the guest does not shut down. A master is stopped without checking
  /// that the other masters keep their quorum.
  case forced
  /// The VM is powered off if the guest does not shut down, but a master is stopped only if the
  /// other masters keep their quorum.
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
