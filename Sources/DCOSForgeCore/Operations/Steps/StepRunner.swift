package import ForgeClusterAccess
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
package import ForgePorts
import ForgeSupport

/// The runner of a plan's steps, which passes their results to later steps.
package struct StepRunner: Sendable {
  private let plan: Plan
  private let blueprint: Blueprint
  private let forge: ForgeContext
  private let connections: NodeConnections
  private let mesos: MesosClient
  private let machines: Provisioner
  private let gate: LossGate
  private let commit: PendingCommit
  private let rebuild: Locked<Restoration>
  private let agentGuard = Locked(SharedPoll())
  private let readyBuilders = Locked<Set<NodeName>>([])
  private let verdict = Locked<ClusterHealth?>(nil)
  private let installer: StepOutput<SHA256Sum>
  private let upgradeScripts = StepOutput<[UpgradeScript]>(.upgradeScripts)

  /// Creates a runner. `hosts` and `servedInstaller`, the checksum of the served `dcos_install.sh`,
  /// are as observed during planning.
  package init(
    _ plan: Plan, blueprint: Blueprint, context: ForgeContext, connections: NodeConnections,
    hosts: [String: HostFacts], servedInstaller: SHA256Sum?, commit: PendingCommit = PendingCommit()
  ) {
    self.commit = commit
    let spec = blueprint.wanted.spec
    var context = context
    context.hypervisors = context.hypervisors.excluding(plan.unreachable)
    self.plan = plan
    self.blueprint = blueprint
    forge = context
    self.connections = connections
    mesos = MesosClient(spec, connections: connections)
    gate = LossGate(plan.losses, identity: blueprint.identity, context: context)
    machines = Provisioner(
      blueprint, context: context, connections: connections, gate: gate,
      placement: plan.placement ?? Placement(spec, fixedHypervisors: [:], room: [:]), hosts: hosts)
    rebuild = Locked(Restoration(rebuilding: spec))
    installer = StepOutput(.installerChecksum, observed: servedInstaller)
  }

  private var spec: ClusterSpec { blueprint.wanted.spec }

  package var incurredLosses: [Loss] { gate.incurred }

  /// The cluster's health, once a `health` step has found all nodes healthy.
  package var health: ClusterHealth? { verdict.withLock(\.self) }

  /// Runs one attempt of a step.
  package func run(
    _ planned: PlannedStep, until deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    let id = planned.id
    // Invalidate the cached state of the hypervisors even if the step fails, because a failed
    // attempt may have changed something.
    defer { machines.inventory.invalidate(id.kind == .preparedLayer ? nil : id.node) }
    let context = StepContext(
      id: id, deadline: deadline, blueprint: blueprint, forge: forge, connections: connections,
      mesos: mesos, machines: machines, gate: gate, commit: commit, rebuild: rebuild,
      agentGuard: agentGuard,
      verdict: verdict)
    do throws(ForgeError) {
      // A node without a VM has no `remove` step to take hold of it.
      if [.layerBuilder, .preparedLayer, .machine, .markGone].contains(id.kind), let node = id.node
      {
        try await commit.takeHold(of: node, context)
      }
      return try await step(for: planned).run(context)
    } catch {
      var error = error
      guard let node = id.node.flatMap(spec.node) else { throw error }
      error = await context.addingVMFault(of: [node], to: error)
      // Advise reinstalling the machine by hand instead of suggesting a command, because dcosforge
      // cannot wipe a machine that it did not create.
      if [.leftovers, .installationFailed].contains(error.code), node.existing != nil {
        error.next = error.next.filter { $0.action != .run } + [.reimageMachine]
      }
      if id.kind == .installAgent { error.next = error.next.keepingDataDisks(of: node) }
      throw Self.addingHostFirewall(to: error, of: node, spec.network.mode, in: id.kind)
    }
  }

  /// Adds advice about the hypervisor's firewall if blocked VM traffic could cause the error.
  /// Docker sets the forwarding policy to drop, which libvirt's nftables rules cannot override
  /// (moby/moby issue 52612).
  static func addingHostFirewall(
    to error: ForgeError, of node: NodeSpec, _ mode: NetworkSpec.Mode, in step: StepKind? = nil
  ) -> ForgeError {
    let outbound = [
      "clock-unsynchronised", "repositories", "yum-failed", "proxy-unreachable", "pull-unreachable",
    ]
    // On a bridge, br_netfilter also applies the host's forwarding policy to the traffic between
    // VMs.
    let isBetweenVMs = mode == .bridge && [.reachPeers, .fetch].contains(step)
    guard mode != .isolated, node.existing == nil,
      isBetweenVMs || outbound.contains(KnownFaults.of(error)?.id ?? "")
    else { return error }
    return error.addingAdvice(
      "if no VM gets out, check the hypervisor host's firewall: Docker or ufw there makes it drop "
        + "forwarded packets; see \(dcosforge: "explain forwarding-dropped")")
  }

  func step(for planned: PlannedStep) throws(ForgeError) -> any Step {
    let id = planned.id
    func node() throws(ForgeError) -> NodeSpec {
      try id.require(id.node.flatMap(spec.node), "a node of the cluster")
    }
    func hypervisor() throws(ForgeError) -> HypervisorSpec {
      try id.require(spec.hypervisors.first { $0.name == id.hypervisor ?? "" }, "a hypervisor")
    }
    let upgrade = NodeUpgrade(scripts: upgradeScripts.input)
    return switch id.kind {
    case .adopt: try id.require(nil as (any Step)?, "the adopt command")
    case .network: NetworkStep(hypervisor: try hypervisor())
    case .pool: PoolStep(hypervisor: try hypervisor())
    case .baseImage: BaseImageStep(hypervisor: try hypervisor())
    case .quorumGuard: QuorumGuardStep(master: try node())
    case .drain: DrainStep(agent: try node().name)
    case .remove, .deleteDisks, .machine, .stop, .createSnapshot, .revertSnapshot, .deleteSnapshot,
      .destroy, .start, .saveSurvivor, .resyncZooKeeper, .reimage, .recoverAgent, .recordMigration,
      .reachable, .upgradeGate, .generate, .upgradeMasters, .restart, .health, .trial,
      .layerBuilder, .preparedLayer, .markGone, .eraseDisks:
      try stepWithArguments(planned, node: node, hypervisor: hypervisor)
    case .resumeAgent: ResumeAgentStep(agent: try node())
    case .authorizedKeys: AuthorizedKeysStep(node: try node())
    case .resolvers: ResolversStep(node: try node())
    case .disks: DisksStep(node: try node())
    case .autostart: AutostartStep(hypervisor: try hypervisor())
    case .stepClock: StepClockStep(node: try node())
    case .reactivate: ReactivateStep(agent: try node())
    case .preScripts: ScriptsStep(node: try node(), phase: .beforePrerequisites)
    case .time: TimeStep(node: try node())
    case .prerequisites: PrerequisitesStep(node: try node())
    case .ipDetect: IPDetectStep(node: try node())
    case .reachPeers: ReachPeersStep(node: try node())
    case .backup: BackupStep()
    case .uploadInstaller: UploadInstallerStep(node: try node())
    case .serve: ServeStep(node: try node(), installer: installer)
    case .verifyServed: VerifyServedStep(installer: installer)
    case .fetch: FetchStep(node: try node())
    case .preflight: PreflightStep(node: try node(), installer: installer.input)
    case .stagePackages: StagePackagesStep(node: try node())
    case .fetchPackages: FetchPackagesStep(node: try node(), upgrade: upgrade)
    case .installMaster, .installAgent: InstallStep(node: try node(), installer: installer.input)
    case .stageBackup, .replaceData, .resumeServices, .restoreEtcdKeys, .restoreUsers,
      .restoreMesos, .restartClients, .copyReplicatedLog, .resetAgent,
      .fenceMaster, .finishRebuild, .repairEpoch:
      try recoveryStep(for: planned, on: node)
    case .quorum: QuorumStep()
    case .upgradeAgent:
      UpgradeAgentStep(
        agent: try node(), isFirstBatch: !planned.requires.contains { $0.kind == .upgradeAgent },
        upgrade: upgrade)
    case .join: JoinStep(agent: try node())
    case .postScripts: ScriptsStep(node: try node(), phase: .afterInstall)
    case .attributes: AttributesStep(agent: try node())
    case .rejoin: RejoinStep(node: try node())
    case .retire: RetireStep(agent: try id.require(id.node, "a node"))
    }
  }

  private func stepWithArguments(
    _ planned: PlannedStep, node: () throws(ForgeError) -> NodeSpec,
    hypervisor: () throws(ForgeError) -> HypervisorSpec
  ) throws(ForgeError) -> any Step {
    switch try planned.id.require(planned.arguments, "a command that gives it arguments") {
    case .machine(let returning): MachineStep(node: try node(), returning: returning)
    case .layer(let isStaged):
      PreparedLayerStep(node: try node(), isStaged: isStaged, readyBuilders: readyBuilders)
    case .resync(let awaits): ResyncZooKeeperStep(master: try node(), awaitsQuorum: awaits)
    case .newSystemDisk(let metadata): MachineStep(node: try node(), reinstalling: metadata)
    case .stageOverlay: try recoveryStep(for: planned, on: node)
    case .replan: ReplanStep(master: try node())
    case .saveSurvivor(let names): SaveSurvivorStep(survivors: names.compactMap(spec.node))
    case .remove(let former):
      RemoveStep(node: try node(), disks: planned.erasedDisks, formerAgents: former)
    case .markGone(let former): MarkGoneStep(node: try node().name, agents: former)
    case .eraseDisks(let masters):
      EraseDisksStep(disks: planned.erasedDisks, masters: masters.compactMap(spec.node))
    case .deleteDisks(let kept):
      DeleteDisksStep(hypervisor: try hypervisor(), disks: planned.erasedDisks, keptAgents: kept)
    case .reimage(let saves, let isForced):
      ReimageStep(
        agent: try node(), savesCheckpoint: saves, isForced: isForced, losses: planned.losses)
    case .recoverAgent(let volumes): RecoverAgentStep(agent: try node(), volumes: volumes)
    case .recordMigration(let hosts): RecordMigrationStep(node: try node(), hosts: hosts)
    case .stop(let mode): StopStep(node: try node(), mode: mode)
    case .start(let applies): StartStep(node: try node(), appliesChanges: applies)
    case .restart(let mode, let applies):
      RestartStep(node: try node(), appliesChanges: applies, mode: mode)
    case .snapshot(let action, let name):
      SnapshotStep(action: action, name: name, losses: planned.losses)
    case .destroy(let keepsImage):
      DestroyStep(hypervisor: try hypervisor(), losses: planned.losses, keepsImage: keepsImage)
    case .reachable(let isAssumed): ReachableStep(node: try node(), isAssumedInstalled: isAssumed)
    case .upgradeGate(let leaving, let excused): UpgradeGateStep(leaving: leaving, excused: excused)
    case .generate(let referenceNodes, let releases):
      GenerateStep(
        node: try node(), referenceNodes: referenceNodes.compactMap(spec.node),
        upgradesFrom: releases,
        upgradeScripts: upgradeScripts)
    case .upgradeMasters(let releases):
      UpgradeMastersStep(
        masters: plannedMasters, upgradesFrom: releases,
        upgrade: NodeUpgrade(scripts: upgradeScripts.input))
    case .health(let excluded): HealthStep(excluded: excluded, untested: Set(plan.trialAgents))
    case .trial(let agents, let excluded):
      TrialStep(agents: agents.compactMap(spec.node), health: HealthStep(excluded: excluded))
    }
  }

  private func recoveryStep(
    for planned: PlannedStep, on node: () throws(ForgeError) -> NodeSpec
  ) throws(ForgeError) -> any Step {
    switch planned.id.kind {
    case .fenceMaster: RebuildStateStep(master: try node(), part: .fenceTarget)
    case .finishRebuild: RebuildStateStep(master: try node(), part: .finish)
    case .stageBackup:
      StageBackupStep(master: try node(), replacesOverlay: planned.arguments == .stageOverlay)
    case .repairEpoch: RepairEpochStep(master: try node())
    case .replaceData: ReplaceDataStep(master: try node())
    case .resumeServices: ResumeServicesStep(master: try node(), losses: planned.losses)
    case .restoreEtcdKeys: LoadDatabaseStep(part: .keys)
    case .restoreUsers: LoadDatabaseStep(part: .users)
    case .restoreMesos: RestoreMesosStep()
    case .restartClients: RestartClientsStep(node: try node())
    case .copyReplicatedLog:
      CopyReplicatedLogStep(masters: planned.losses.compactMap { $0.key.node.flatMap(spec.node) })
    case .resetAgent: ResetAgentStep(agent: try node())
    default: try planned.id.require(nil as (any Step)?, "restore or repair")
    }
  }

  private var plannedMasters: [NodeSpec] {
    spec.nodes(.master).filter { master in plan.steps.contains { $0.id.node == master.name } }
  }
}

extension StepID {
  fileprivate func require<Value>(_ value: Value?, _ what: String) throws(ForgeError) -> Value {
    guard let value else {
      throw ForgeError(
        .internalFault, "can only be planned for \(what)", on: description, disposition: .final)
    }
    return value
  }
}
