package import ForgeModel

/// What the planner has decided for one step, besides its node or hypervisor.
package enum StepArguments: Hashable, Sendable {
  /// `returning` is the metadata of a VM over kept disks.
  case machine(returning: VMMetadata?)
  /// The metadata of a VM that is reinstalled over used data disks.
  case newSystemDisk(VMMetadata)
  /// `stage-backup`, with the overlay network's log.
  case stageOverlay
  /// In place of `machine`: the plan is made again once the pool can be listed.
  case replan
  /// `isStaged` if the layer holds DC/OS's packages.
  case layer(isStaged: Bool)
  case saveSurvivor(among: [NodeName])
  /// Agents are marked gone this early only if the next step erases their disks.
  case drain(thenMarkingGone: [FormerAgent])
  case markGone([FormerAgent])
  /// The quorum guard runs again for these masters.
  case eraseDisks(guarding: [NodeName])
  /// `keptAgents` have no VM, and are marked gone because their disks are erased.
  case deleteDisks(keptAgents: [VMMetadata])
  case reimage(savesCheckpoint: Bool, isForced: Bool)
  /// The IDs of the persistent volumes that the agent had, as far as this run has seen them.
  case recoverAgent(volumes: Set<String>)
  /// `copiesOn` names hypervisors.
  case recordMigration(copiesOn: [String])
  case stop(StopMode)
  /// Without `appliesChanges` a VM starts as it is defined, whatever the cluster file says.
  case start(appliesChanges: Bool)
  case restart(StopMode, appliesChanges: Bool)
  /// `name` is libvirt's.
  case snapshot(SnapshotAction, name: String)
  /// `keepsImage` leaves the pool with the base images and the prepared layers.
  case destroy(keepsImage: Bool)
  /// A node that is installed only according to its VM's metadata is checked once it answers.
  case reachable(isAssumedInstalled: Bool)
  /// The agents that have left the cluster file, and those in the middle of an earlier upgrade.
  case upgradeGate(leaving: Set<IPv4Address>, excused: Set<IPv4Address>)
  /// A recovered installer must reproduce the configuration of the `witnesses`.
  case generate(witnesses: [NodeName], upgradesFrom: [DCOSVersion])
  case resync(awaitsQuorum: Bool)
  case upgradeMasters(from: [DCOSVersion])
  case health(excluded: Set<NodeName>)
  /// `excluded` is for the health check that follows a slow trial.
  case trial(agents: [NodeName], excluded: Set<NodeName>)
}

/// An agent whose disks a run erases.
package struct FormerAgent: Hashable, Sendable {
  package var metadata: VMMetadata
  /// The hypervisor that has its disks.
  package let hypervisor: String
  /// Whether any agent that Mesos lists at its address is this one.
  package let ownsAddress: Bool
}

extension FormerAgent {
  /// `id` is the one that the agent itself has reported.
  init(_ vm: VM, id: String?) {
    self.init(metadata: vm.metadata, hypervisor: vm.record.hypervisor, ownsAddress: true)
    if let id, VMMetadata.isAgentID(id) { metadata.agentID = id }
  }
}

package enum SnapshotAction: Sendable { case create, revert, delete }

/// How a VM is stopped.
package enum StopMode: Sendable {
  /// A guest that does not shut down fails the step.
  case graceful
  /// A guest that does not shut down is powered off, and no quorum guard runs.
  case forced
  /// As `forced`, but a master stops only while the others keep the quorum.
  case guarded
  /// The power is cut.
  case immediate
}

extension PlannedStep {
  func with(_ arguments: StepArguments) -> PlannedStep {
    var step = self
    step.arguments = arguments
    return step
  }
}
