import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The planner for `restore`. It repeats all steps of an interrupted run, unless that run has
/// already started the services on the backup's data.
struct RestorePlanner {
  let spec: ClusterSpec
  let restoration: Restoration
  let observed: ObservedCluster
  let step: StepFactory

  private static let listedTasks = 10
  private static let listedVolumes = 50

  private var masters: [NodeSpec] { spec.nodes(.master) }
  private var stores: [BackupStore] { restoration.stores }

  private var unfinished: UnfinishedRestore? {
    UnfinishedRestore(among: masters.compactMap { observed.descriptions[$0.name]?.restoring })
  }

  func plan() -> Plan {
    if let error = masters.lazy.compactMap(absence).first { return Plan(refusing: error) }
    for master in masters {
      if let own = observed.descriptions[master.name], let refusal = refusal(of: master, own) {
        return Plan(refusing: refusal)
      }
    }
    if restoration.isResumed(on: observed.descriptions, of: spec) {
      return Plan(ordering: finalSteps + [step.health(requiring: finalSteps)])
    }
    if let refusal = stoppedServicesRefusal { return Plan(refusing: refusal) }
    var steps = replacementSteps + finalSteps
    var refusals: [ForgeError] = []
    // The lost tasks and volumes are attributed to the step that resumes the services, because the
    // schedulers act on their restored data as soon as they run again.
    if stores.contains(.zooKeeper),
      let resume = steps.firstIndex(where: { $0.id.kind == .resumeServices })
    {
      let comparison = VolumeComparison(spec, observed)
      let volumes = comparison.losses(
        on: "the backup", knowing: restoration.backup.knownVolumes(among: comparison.volumes))
      steps[resume].losses = volumes + taskLosses
      steps.append(
        step(
          .compareVolumes(
            agents: comparison.askedAgents, with: .backup(mayCancel: unfinished?.phase != .stopped)),
          reason: "an app may have been deployed since the plan"))
      if !volumes.isEmpty, !restoration.destroysVolumes {
        refusals = [refusal(destroying: volumes, comparison)]
      }
    }
    let warnings = planOverlay(&steps) + supersededRestoreWarnings
    return Plan(
      ordering: steps + [step.health(requiring: steps)], refusals: refusals, warnings: warnings)
  }

  /// A refusal if this restore would not start a database that an unfinished one keeps stopped.
  private var stoppedServicesRefusal: ForgeError? {
    guard let unfinished, unfinished.phase == .stopped else { return nil }
    let stopped = (unfinished.mark?.stores ?? [.zooKeeper]).filter(\.isReplacedOffline)
    return stopped.allSatisfy(stores.contains) ? nil : unfinished.error(on: spec.name)
  }

  private var supersededRestoreWarnings: [String] {
    let left = unfinished?.mark?.stores.filter { !stores.contains($0) } ?? []
    return left.isEmpty
      ? [] : ["this ends an unfinished restore, which may not have restored \(left.names)"]
  }

  /// Decides whether to restore the overlay network's subnets, and returns the warnings. New
  /// masters would assign the subnets again in order of arrival, while existing agents keep their
  /// old ones (`overlay/master.cpp` of dcos-mesos-modules).
  private func planOverlay(_ steps: inout [PlannedStep]) -> [String] {
    let backup = restoration.backup
    let agents = observed.survey
    let masters = observed.descriptions.values.map(\.about)
    let areNew = !masters.contains { $0.clusterID == backup.clusterID }
    // The overlay network's replicated log is restored on all masters or on none, because restored
    // replicas could outvote a replica that knows newer agents.
    let areEmpty = masters.allSatisfy { $0.lacksOverlay == true }
    let canFillEmptyReplicas = areEmpty && backup.hasOverlay
    guard restoration.stores.contains(.zooKeeper), areNew || canFillEmptyReplicas else {
      return []
    }
    let cure = "stop its containers, run `docker network rm dcos dcos6`, and reboot"
    guard backup.hasOverlay, !areNew || !agents.ids.isDisjoint(with: backup.state.agentIDs) else {
      let cause = backup.hasOverlay ? "no agent of the backup responds" : "the backup lacks them"
      return [
        "the overlay network's subnets are not restored, because \(cause): on each agent "
          + "that is older than the masters, \(cure)"
      ]
    }
    for index in steps.indices {
      guard case .stageBackup(let master, _) = steps[index].action else { continue }
      steps[index].action = .stageBackup(master, replacesOverlay: true)
    }
    return [
      "the overlay network's subnets are restored: afterwards, reboot the nodes one at a time to "
        + "renew its routes (\(dcosforge: "restart") reboots VMs); on each agent that was "
        + "installed since the backup, \(cure)"
    ]
  }

  private func erasure(on master: NodeSpec) -> Loss {
    let data = stores.filter { $0 != .mesos }.names
    return Loss(.erase, .data, of: master.name, "what was stored since the backup in \(data)")
  }

  private var replacementSteps: [PlannedStep] {
    let offline = restoration.offlineStores
    guard !offline.isEmpty else {
      return [step(.stageBackup(masters[0].name), reason: "the first master loads the backup")]
    }
    let services = offline.contains(.zooKeeper) ? "DC/OS's services" : "etcd"
    return masters.flatMap { master in
      var stop = step(.stopServices, master.name, reason: "stop \(offline.names)")
      stop.losses = [
        Loss(.interrupt, .services, of: master.name, "\(services), on all masters at once")
      ]
      var replace = step(.replaceData, master.name, reason: "put the backup's data in place")
      replace.losses = stop.losses + [erasure(on: master)]
      let stage = step(
        .stageBackup(master.name), reason: "unpack the backup while the cluster runs")
      return [stage, stop, replace]
    }
  }

  /// The steps from the start of the services on.
  private var finalSteps: [PlannedStep] {
    var steps = (restoration.offlineStores.isEmpty ? [] : masters).map {
      step(.resumeServices, $0.name, reason: "start the services")
    }
    if stores.contains(.zooKeeper) {
      steps.append(step(.quorum, reason: "the masters must elect a leader again"))
    }
    if stores.contains(.etcd) {
      steps.append(step(.restoreEtcdKeys, reason: "a snapshot lacks the keys of the v2 API"))
    }
    if stores.contains(.users) {
      steps.append(step(.restoreUsers, reason: "the backup holds the IAM database"))
      steps[steps.count - 1].losses = [erasure(on: masters[0])]
    }
    if stores.contains(.mesos) {
      steps.append(step(.restoreMesos, reason: "the backup holds Mesos's settings"))
    }
    let clients = stores.contains(.etcd) ? spec.members : stores == [.mesos] ? [] : masters
    return steps
      + clients.map { node in
        var restart = step(.restartClients, node.name, reason: "they have cached the replaced data")
        let services = node.role.isAgent || stores == [.etcd] ? "Calico's daemons" : "logins"
        restart.losses = [Loss(.interrupt, .services, of: node.name, "\(services), for a restart")]
        return restart
      }
      + masters.map { master in
        let others = master == masters[0] ? masters.dropFirst() : []
        return step(
          .finishRestore, master.name, reason: "until then, status reports it",
          requires: others.map { StepID(.finishRestore, $0.name) })
      }
  }

  /// The tasks that the restored schedulers will kill.
  private var taskLosses: [Loss] {
    let saved = restoration.backup.state
    return spec.members.filter(\.role.isAgent).compactMap { agent in
      var detail = "any tasks started since the backup"
      if let running = observed.survey.tasks[agent.name],
        let known = running.isEmpty ? [] : saved.tasks
      {
        let tasks = running.subtracting(known).sorted()
        let ids = tasks.prefix(Self.listedTasks).map { $0.shortened(to: 120).printable }
        guard !tasks.isEmpty else { return nil }
        detail =
          "\(tasks.count.of("task")) started since the backup (\(ids.joined(separator: ", "))"
          + (tasks.count > ids.count ? ", …)" : ")")
      }
      return Loss(.interrupt, .tasks, of: agent.name, detail)
    }
  }

  private func refusal(destroying volumes: [Loss], _ comparison: VolumeComparison) -> ForgeError {
    let certain = volumes.count { ![.data, .keptVolumes].contains($0.key.object) }
    var next = comparison.holders.filter { $0.volumes == nil }.map(remedy).gathered(by: \.self)
      .map { $0[0] }
    next.append(
      unfinished?.phase == .stopped
        ? .external(
          .fixNode, "if the restore has replaced no data, abandon it as the backup guide says")
        : .external(.changeArguments, "restore only other parts, such as --only mesos"))
    return ForgeError(
      .refused,
      certain == 0
        ? "the restore may destroy persistent volumes that cannot be listed"
        : "the restore would destroy \(certain.of("persistent volume")) that the backup lacks",
      observed: volumes.listing(limit: Self.listedVolumes),
      next: next + [
        .retry(
          "save the volumes with \(dcosforge: "cp -r NODE:/var/lib/mesos/slave/volumes DIRECTORY") "
            + "and those of any /dcos/volumeN, then repeat", with: "--destroy-volumes",
          erasing: "those volumes")
      ],
      note: "nothing was changed; a restored scheduler destroys every volume that it does not know",
      disposition: .final)
  }

  /// Returns what would make the holder's volumes known.
  private func remedy(for holder: VolumeComparison.Holder) -> Remedy {
    if case .hiddenPools = holder.place {
      return .external(.startHypervisor, "make every hypervisor and its pool available")
    }
    guard let node = holder.node, spec.node(node) != nil else {
      return .edit("put those agents into the cluster file, and run \(dcosforge: "up")")
    }
    if holder.place == .machine, spec.node(node)?.existing != nil {
      return .external(.fixNode, "make the agents reachable, so that they can be asked")
    }
    guard step.assessor.inventory.vm(of: node) != nil else {
      return .run("up", to: "give the agents their VMs, so that they can be asked")
    }
    return holder.place == .machine
      ? .run("start", to: "start the agents that are off, so that they can be asked")
      : .run("disks", to: "see whether the kept disks can return, or be deleted")
  }

  /// Returns an error for a master whose VM is known not to run.
  private func absence(of master: NodeSpec) -> ForgeError? {
    guard observed.lacksRunningVM(master, of: spec) else { return nil }
    let hasVM = step.assessor.inventory.vm(of: master.name) != nil
    return ForgeError(
      .unreachable, "a restore needs every master, but this one is not running",
      on: "\(master.name)", next: [.run(hasVM ? "start" : "up", to: "bring it back first")],
      note: "nothing was changed", disposition: .final)
  }

  private func refusal(of master: NodeSpec, _ own: NodeDescription) -> ForgeError? {
    let backup = restoration.backup
    func refused(_ summary: String, _ observed: String, _ remedy: Remedy) -> ForgeError {
      ForgeError(
        .refused, summary, on: "\(master.name)", observed: observed.shortened(to: 300),
        next: [remedy], note: "nothing was changed", disposition: .final)
    }
    if own.dcos != .installed(.master) {
      return refused("DC/OS is not installed", "", .run("up"))
    }
    if master.existing != nil, !spec.accepts(claim: own.about.claim, of: master.name) {
      return refused("is not adopted", "", .run("adopt"))
    }
    if !backup.hasVersion(of: own) {
      return refused(
        "the backup is from another DC/OS version",
        "running \(own.release), backup "
          + (backup.release.isEmpty ? "with a different package list" : backup.release),
        .external(
          .provideFile,
          "use a backup of the running version, or reinstall the cluster with the backup's "
            + "version, which erases all disks")
      )
    }
    guard !restoration.force, own.about.clusterID != backup.clusterID else { return nil }
    return refused(
      "the backup is from another cluster",
      "cluster ID \(backup.clusterID) in the backup, \(own.about.clusterID) on the master",
      .retry(
        "if this cluster replaces or copies that one, its apps will start here: repeat",
        with: "--force"))
  }
}
