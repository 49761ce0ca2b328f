package import ForgeModel

/// A step with all that the planner has decided for it. ``StepRow`` describes each step.
package enum StepAction: Hashable, Sendable {
  /// A step that needs only its node or its hypervisor, or one that was read from a journal.
  case plain(StepID)
  case saveSurvivor(among: [NodeName])
  case remove(NodeName, markingGone: [FormerAgent] = [])
  case systemDiskWipe(NodeName, savesCheckpoint: Bool, isForced: Bool)
  /// `isStaged` says whether the prepared layer holds DC/OS's unpacked packages.
  case layerBuilder(NodeName, isStaged: Bool)
  case preparedLayer(NodeName, isStaged: Bool)
  case stop(NodeName, mode: StopMode)
  /// `name` is the snapshot's name in libvirt, not the operator's label.
  case snapshot(SnapshotAction, name: String)
  /// `keptAgents` are the former agents whose disks are erased, and which are marked gone.
  case deleteDisks(on: String, keptAgents: [VMMetadata])
  /// With `keepsImage`, the pool stays with its base images and prepared layers.
  case destroy(on: String, keepsImage: Bool)
  /// `returning` is the metadata for a VM that reuses the disks of an earlier one.
  case machine(NodeName, returning: VMMetadata?)
  /// A `machine` step that keeps the data disks, and installs on a new system disk.
  case newSystemDisk(NodeName, metadata: VMMetadata)
  /// A `machine` step that creates nothing. It waits for the pool, and forces a new plan.
  case replan(NodeName)
  /// Without `appliesChanges`, the VM keeps its definition, whatever the cluster file says.
  case start(NodeName, appliesChanges: Bool)
  /// With `isAssumedInstalled`, the step verifies the metadata's claim that DC/OS is installed.
  case reachable(NodeName, isAssumedInstalled: Bool = false)
  /// `copiesOn` names the hypervisors that have leftover copies of the VM's disks.
  case recordMigration(NodeName, copiesOn: [String])
  case recordAccess(summary: String)
  case updateFilters(FilterUpdate)
  /// The health check before an upgrade. It tolerates the `leaving` agents, which have left the
  /// cluster file, and skips the `excused` ones, whose upgrade was interrupted.
  case upgradeGate(leaving: Set<IPv4Address>, excused: Set<IPv4Address>)
  /// Each version in `upgradesFrom` gets an upgrade script. An installer that was rebuilt from a
  /// node's packages must generate the configuration that `referenceNodes` run.
  case generate(NodeName, referenceNodes: [NodeName], upgradesFrom: [DCOSVersion])
  case upgradeMasters(from: [DCOSVersion])
  /// With `replacesOverlay`, the overlay network's replicated log is unpacked too.
  case stageBackup(NodeName, replacesOverlay: Bool = false)
  case compareVolumes(agents: [NodeName], with: RestoredData)
  case resyncZooKeeper(NodeName, awaitsQuorum: Bool)
  /// Mesos's replicated log is copied from the first of `masters` to the others.
  case copyReplicatedLog(masters: [NodeName])
  case upgradeAgent(NodeName, isFirstBatch: Bool)
  case markGone(NodeName, agents: [FormerAgent])
  /// `volumes` are the IDs of the persistent volumes that this run has seen on the agent.
  case recoverAgent(NodeName, volumes: Set<String>)
  case restartServices(NodeName, units: [String])
  case restart(NodeName, mode: StopMode, appliesChanges: Bool)
  case pruneFilters(FilterUpdate)
  case health(excluded: Set<NodeName>)
  /// After a slow trial, the health of all nodes except `excluded` is checked again.
  case trial(agents: [NodeName], excluded: Set<NodeName>)
  /// The step first checks again that the quorum can do without each master in `guarding`.
  case eraseDisks(guarding: [NodeName])
  case finishPatch([NodeName])

  package var id: StepID {
    switch self {
    case .plain(let id): id
    case .saveSurvivor: StepID(.saveSurvivor)
    case .remove(let node, _): StepID(.remove, node)
    case .systemDiskWipe(let node, _, _): StepID(.systemDiskWipe, node)
    case .layerBuilder(let node, _): StepID(.layerBuilder, node)
    case .preparedLayer(let node, _): StepID(.preparedLayer, node)
    case .stop(let node, _): StepID(.stop, node)
    case .snapshot(.create, _): StepID(.createSnapshot)
    case .snapshot(.revert, _): StepID(.revertSnapshot)
    case .snapshot(.delete, _): StepID(.deleteSnapshot)
    case .deleteDisks(let host, _): StepID(.deleteDisks, on: host)
    case .destroy(let host, _): StepID(.destroy, on: host)
    case .machine(let node, _): StepID(.machine, node)
    case .newSystemDisk(let node, _): StepID(.machine, node)
    case .replan(let node): StepID(.machine, node)
    case .start(let node, _): StepID(.start, node)
    case .reachable(let node, _): StepID(.reachable, node)
    case .recordMigration(let node, _): StepID(.recordMigration, node)
    case .recordAccess: StepID(.recordAccess)
    case .updateFilters: StepID(.updateFilters)
    case .upgradeGate: StepID(.upgradeGate)
    case .generate(let node, _, _): StepID(.generate, node)
    case .upgradeMasters: StepID(.upgradeMasters)
    case .stageBackup(let node, _): StepID(.stageBackup, node)
    case .compareVolumes: StepID(.compareVolumes)
    case .resyncZooKeeper(let node, _): StepID(.resyncZooKeeper, node)
    case .copyReplicatedLog: StepID(.copyReplicatedLog)
    case .upgradeAgent(let node, _): StepID(.upgradeAgent, node)
    case .markGone(let node, _): StepID(.markGone, node)
    case .recoverAgent(let node, _): StepID(.recoverAgent, node)
    case .restartServices(let node, _): StepID(.restartServices, node)
    case .restart(let node, _, _): StepID(.restart, node)
    case .pruneFilters: StepID(.pruneFilters)
    case .health: StepID(.health)
    case .trial: StepID(.trial)
    case .eraseDisks: StepID(.eraseDisks)
    case .finishPatch: StepID(.finishPatch)
    }
  }
}

/// A change of the packet filter on many nodes.
package struct FilterUpdate: Hashable, Sendable {
  package let filter: PacketFilter
  /// The nodes outside the run's selection. One that does not respond only causes a warning.
  package let unselected: [NodeName]
  /// The nodes that are updated after those, so that a killed run leaves its successor a trace.
  package let selected: [NodeName]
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
  init(_ vm: VM, id: String?) {
    self.init(metadata: vm.metadata, hypervisor: vm.record.hypervisor, ownsAddress: true)
    if let id, VMMetadata.isAgentID(id) { metadata.agentID = id }
  }
}

/// The data that the masters are about to get.
package enum RestoredData: Hashable, Sendable {
  /// A backup. With `mayCancel`, all masters still have their own data, and could run on it again.
  case backup(mayCancel: Bool)
  case survivors([NodeName])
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
