import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

extension StepRunner {
  func step(for planned: PlannedStep) throws(ForgeError) -> any Step {
    let id = planned.id
    func found<Value>(_ value: Value?) throws(ForgeError) -> Value {
      if let value { return value }
      throw ForgeError(
        .internalFault, "is not a step of this cluster", on: id.description, disposition: .final)
    }
    func named(_ name: NodeName) throws(ForgeError) -> NodeSpec { try found(spec.node(name)) }
    func node() throws(ForgeError) -> NodeSpec { try named(found(id.node)) }
    func hypervisor() throws(ForgeError) -> HypervisorSpec {
      try found(spec.hypervisors.first { $0.name == id.hypervisor ?? "" })
    }
    let upgrade = NodeUpgrade(scripts: upgradeScripts.input, files: files.input)
    return switch planned.action {
    case .plain:
      switch id.kind {
      case .network: NetworkStep(hypervisor: try hypervisor())
      case .pool: PoolStep(hypervisor: try hypervisor())
      case .baseImage: BaseImageStep(hypervisor: try hypervisor())
      case .drain:
        if case .drain(_, let reason) = blueprint.request.action {
          KeepOutStep(agent: try node(), reason: reason)
        } else {
          DrainStep(agent: try node().name)
        }
      case .quorumGuard: QuorumGuardStep(master: try node())
      case .resumeAgent: ResumeAgentStep(agent: try node())
      case .authorizedKeys: AuthorizedKeysStep(node: try node())
      case .hostKey: HostKeyStep(node: try node())
      case .resolvers: ResolversStep(node: try node())
      case .filter: FilterStep(node: try node())
      case .disks: DisksStep(node: try node())
      case .autostart: AutostartStep(hypervisor: try hypervisor())
      case .stepClock: StepClockStep(node: try node())
      case .reactivate: ReactivateStep(agent: try node())
      case .preScripts: ScriptsStep(node: try node(), phase: .beforePrerequisites)
      case .time: TimeStep(node: try node())
      case .prerequisites: PrerequisitesStep(node: try node())
      case .ipDetect: IPDetectStep(node: try node())
      case .reachPeers: ReachPeersStep(node: try node(), uninspected: plan.uninspected)
      case .backup: BackupStep()
      case .uploadInstaller: UploadInstallerStep(node: try node())
      case .serve: ServeStep(node: try node(), files: files)
      case .verifyServed: VerifyServedStep(files: files)
      case .fetch: FetchStep(node: try node())
      case .preflight: PreflightStep(node: try node(), files: files.input)
      case .stagePackages: StagePackagesStep(node: try node(), files: files.input)
      case .fetchPackages: FetchPackagesStep(node: try node(), upgrade: upgrade)
      case .fenceMaster: RebuildStateStep(master: try node(), part: .fenceTarget)
      case .installMaster: InstallStep(node: try node(), files: files.input)
      case .stopServices: RestorePartStep(part: .stop, node: try node(), done: "services stopped")
      case .replaceData: RestorePartStep(part: .replace, node: try node(), done: "data replaced")
      case .resumeServices: ResumeServicesStep(master: try node(), losses: planned.losses)
      case .repairEpoch: RepairEpochStep(master: try node())
      case .quorum:
        QuorumStep(awaitsExhibitor: plan.steps.contains { $0.id.kind == .resumeServices })
      case .restoreEtcdKeys: LoadDatabaseStep(part: .keys)
      case .restoreUsers: LoadDatabaseStep(part: .users)
      case .restoreMesos: RestoreMesosStep()
      case .restartClients: RestorePartStep(part: .clients, node: try node(), done: "restarted")
      case .finishRebuild: RebuildStateStep(master: try node(), part: .finish)
      case .finishRestore: RestorePartStep(part: .finish, node: try node(), done: "finished")
      case .resetAgent: ResetAgentStep(agent: try node())
      case .installAgent: InstallStep(node: try node(), files: files.input)
      case .join: JoinStep(agent: try node())
      case .postScripts: ScriptsStep(node: try node(), phase: .afterInstall)
      case .attributes: AttributesStep(agent: try node())
      case .rejoin: RejoinStep(node: try node())
      case .check: CheckStep(node: try node())
      case .workloads: WorkloadsStep()
      case .retire: RetireStep(agent: try found(id.node))
      default: try found(nil)
      }
    case .recordAccess(let summary): RecordAccessStep(summary: summary, losses: planned.losses)
    case .saveSurvivor(let among): SaveSurvivorStep(survivors: among.compactMap(spec.node))
    case .remove(_, let markingGone):
      RemoveStep(node: try node(), disks: planned.erasedDisks, formerAgents: markingGone)
    case .systemDiskWipe(_, let savesCheckpoint, let isForced):
      WipeSystemDiskStep(
        agent: try node(), savesCheckpoint: savesCheckpoint, isForced: isForced,
        losses: planned.losses)
    case .layerBuilder(_, let isStaged), .preparedLayer(_, let isStaged):
      PreparedLayerStep(
        node: try node(), isStaged: isStaged, files: files.input, readyBuilders: readyBuilders)
    case .stop(_, let mode): StopStep(node: try node(), mode: mode)
    case .snapshot(let action, let name):
      SnapshotStep(action: action, name: name, losses: planned.losses)
    case .deleteDisks(_, let keptAgents):
      DeleteDisksStep(
        hypervisor: try hypervisor(), disks: planned.erasedDisks, keptAgents: keptAgents)
    case .destroy(_, let keepsImage):
      DestroyStep(hypervisor: try hypervisor(), losses: planned.losses, keepsImage: keepsImage)
    case .machine(_, let returning): MachineStep(node: try node(), returning: returning)
    case .newSystemDisk(_, let metadata): MachineStep(node: try node(), reinstalling: metadata)
    case .replan: ReplanStep(master: try node())
    case .start(_, let appliesChanges): StartStep(node: try node(), appliesChanges: appliesChanges)
    case .reachable(_, let isAssumedInstalled):
      ReachableStep(node: try node(), isAssumedInstalled: isAssumedInstalled)
    case .updateFilters(let update), .pruneFilters(let update): UpdateFiltersStep(update: update)
    case .recordMigration(_, let copiesOn): RecordMigrationStep(node: try node(), hosts: copiesOn)
    case .upgradeGate(let leaving, let excused): UpgradeGateStep(leaving: leaving, excused: excused)
    case .generate(_, let referenceNodes, let upgradesFrom):
      GenerateStep(
        node: try node(), referenceNodes: referenceNodes.compactMap(spec.node),
        upgradesFrom: upgradesFrom, upgradeScripts: upgradeScripts)
    case .upgradeMasters(let from):
      UpgradeMastersStep(masters: plannedMasters, upgradesFrom: from, upgrade: upgrade)
    case .stageBackup(_, let replacesOverlay):
      StageBackupStep(master: try node(), replacesOverlay: replacesOverlay)
    case .compareVolumes(let agents, let data):
      CompareVolumesStep(agents: try agents.map(named), data: data)
    case .resyncZooKeeper(_, let awaitsQuorum):
      ResyncZooKeeperStep(master: try node(), awaitsQuorum: awaitsQuorum)
    case .copyReplicatedLog(let masters): CopyReplicatedLogStep(masters: try masters.map(named))
    case .upgradeAgent(_, let isFirstBatch):
      UpgradeAgentStep(agent: try node(), isFirstBatch: isFirstBatch, upgrade: upgrade)
    case .markGone(_, let agents): MarkGoneStep(node: try node().name, agents: agents)
    case .recoverAgent(_, let volumes): RecoverAgentStep(agent: try node(), volumes: volumes)
    case .restartServices(_, let units): RestartServicesStep(node: try node(), units: units)
    case .restart(_, let mode, let appliesChanges):
      RestartStep(node: try node(), appliesChanges: appliesChanges, mode: mode)
    case .health(let excluded): HealthStep(excluded: excluded, untested: Set(plan.trialAgents))
    case .trial(let agents, let excluded):
      TrialStep(
        agents: agents.compactMap(spec.node), health: HealthStep(excluded: excluded),
        healthOutcome: healthOutcome)
    case .eraseDisks(let guarding):
      EraseDisksStep(disks: planned.erasedDisks, masters: guarding.compactMap(spec.node))
    case .finishPatch(let nodes): FinishPatchStep(nodes: nodes.compactMap(spec.node))
    }
  }

  private var plannedMasters: [NodeSpec] {
    spec.nodes(.master).filter { master in plan.steps.contains { $0.id.node == master.name } }
  }
}
