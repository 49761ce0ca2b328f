import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The planner for `restore`. Its steps are the same whatever an interrupted run left behind.
struct RestorePlanner {
  let spec: ClusterSpec
  let restoration: Restoration
  let step: StepFactory

  private static let listedTasks = 10
  private static let listedVolumes = 50

  func plan(masters: [NodeName: NodeDescription], agents: AgentSurvey) -> Plan {
    for master in spec.nodes(.master) {
      if let own = masters[master.name], let refusal = refusal(of: master, own) {
        return Plan(refusing: refusal)
      }
    }
    var steps = restoreSteps
    var refusals: [ForgeError] = []
    // The lost tasks and volumes are attributed to the step that resumes the services, because the
    // schedulers act on their restored data as soon as they run again.
    if restoration.stores.contains(.zooKeeper),
      let resume = steps.firstIndex(where: { $0.id.kind == .resumeServices })
    {
      let saved = restoration.backup.state
      let volumes = Loss.erasures(of: agents.volumes.subtracting(saved.volumes ?? []), in: spec)
      steps[resume].losses = volumes + agentLosses(agents, saved)
      if !volumes.isEmpty, !restoration.destroysVolumes {
        refusals = [Self.refusal(destroying: volumes, saved)]
      }
    }
    let warnings = planOverlay(&steps, masters, agents)
    return Plan(
      ordering: steps + [step.health(requiring: steps)], refusals: refusals, warnings: warnings)
  }

  /// Decides whether to restore the overlay network's subnets, and returns the warnings. New
  /// masters would assign the subnets again in order of arrival, while existing agents keep their
  /// old ones (`overlay/master.cpp` of dcos-mesos-modules).
  private func planOverlay(
    _ steps: inout [PlannedStep], _ masters: [NodeName: NodeDescription], _ agents: AgentSurvey
  ) -> [String] {
    let backup = restoration.backup
    let masters = masters.values.map(\.about)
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

  private var restoreSteps: [PlannedStep] {
    let masters = spec.nodes(.master)
    let stores = restoration.stores
    let offline = restoration.offlineStores
    func erasure(of stores: [BackupStore], on master: NodeSpec) -> Loss {
      let data = stores.filter { $0 != .mesos }.names
      return Loss(.erase, .data, of: master.name, "what was stored since the backup in \(data)")
    }
    let staging = offline.isEmpty ? masters.prefix(stores.contains(.users) ? 1 : 0) : masters[...]
    var steps = staging.map {
      step(.stageBackup($0.name), reason: "unpack the backup while the cluster runs")
    }
    for master in offline.isEmpty ? [] : masters {
      var replace = step(
        .replaceData(master.name), reason: "stop \(offline.names) and replace the data")
      let services = offline.contains(.zooKeeper) ? "DC/OS's services" : "etcd"
      replace.losses = [
        Loss(.interrupt, .services, of: master.name, "\(services), on all masters at once"),
        erasure(of: stores, on: master),
      ]
      steps += [replace, step(.resumeServices(master.name), reason: "start the services")]
    }
    if stores.contains(.zooKeeper) {
      steps.append(step(.quorum, reason: "the masters must elect a leader again"))
    }
    if stores.contains(.etcd) {
      steps.append(step(.restoreEtcdKeys, reason: "a snapshot lacks the keys of the v2 API"))
    }
    if stores.contains(.users) {
      steps.append(step(.restoreUsers, reason: "the backup holds the IAM database"))
      steps[steps.count - 1].losses = [erasure(of: stores, on: masters[0])]
    }
    if stores.contains(.mesos) {
      steps.append(step(.restoreMesos, reason: "the backup holds Mesos's settings"))
    }
    let affectedMasters: [NodeSpec] = staging.isEmpty ? [] : masters
    let clients = stores.contains(.etcd) ? spec.members : affectedMasters
    return steps
      + clients.map { node in
        var restart = step(.restartClients(node.name), reason: "they have cached the replaced data")
        let services = node.role.isAgent || stores == [.etcd] ? "Calico's daemons" : "logins"
        restart.losses = [Loss(.interrupt, .services, of: node.name, "\(services), for a restart")]
        return restart
      }
  }

  /// Returns the tasks that the restored schedulers will kill, and any newer tasks and volumes on
  /// agents that do not respond.
  private func agentLosses(_ agents: AgentSurvey, _ saved: SavedState) -> [Loss] {
    spec.members.filter(\.role.isAgent).flatMap { agent -> [Loss] in
      let volumes = Loss(
        .erase, .data, of: agent.name,
        "any persistent volumes created since the backup, on agents that do not respond")
      var detail = "any tasks started since the backup"
      if let running = agents.tasks[agent.name], let known = running.isEmpty ? [] : saved.tasks {
        let tasks = running.subtracting(known).sorted()
        let ids = tasks.prefix(Self.listedTasks).map { $0.shortened(to: 120).printable }
        guard !tasks.isEmpty else { return [] }
        detail =
          "\(tasks.count.of("task")) started since the backup (\(ids.joined(separator: ", "))"
          + (tasks.count > ids.count ? ", …)" : ")")
      }
      return (agents.unknown.contains(agent.name) ? [volumes] : [])
        + [Loss(.interrupt, .tasks, of: agent.name, detail)]
    }
  }

  private static func refusal(destroying volumes: [Loss], _ saved: SavedState) -> ForgeError {
    let count = volumes.count.of("persistent volume")
    let lines = volumes.prefix(listedVolumes).map { loss in
      loss.detail + (loss.key.node.map { " on \($0)" } ?? "")
    }
    return ForgeError(
      .refused,
      saved.volumes == nil
        ? "the restore may destroy \(count): this backup does not list the ones that it knows"
        : "the restore would destroy \(count) created since the backup",
      observed: (lines + (volumes.count > lines.count ? ["…"] : [])).joined(separator: "\n"),
      next: [
        .external(.changeArguments, "leave ZooKeeper out with --only"),
        .retry(
          "copy what you need, then repeat", with: "--destroy-volumes", erasing: "those volumes"),
      ],
      note: "schedulers destroy the volumes that ZooKeeper lacks; nothing was changed",
      disposition: .final)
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
          "use a backup of the running version, or reinstall the cluster with the backup's version")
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

extension Loss {
  /// Returns the volumes as losses, because Marathon and dcos-commons schedulers destroy those that
  /// they do not know (`OfferMatcherReconciler.scala`, `OfferProcessor.java`).
  static func erasures(of volumes: Set<PersistentVolume>, in spec: ClusterSpec) -> [Loss] {
    let names = Dictionary(spec.members.map { ("\($0.address)", $0.name) }) { first, _ in first }
    return volumes.sorted {
      ($0.agent, $0.id) < ($1.agent, $1.id)
    }.map { volume in
      let node = names[volume.agent]
      let name = (volume.id + (node == nil ? " on \(volume.agent)" : "")).printable
      return Loss(.erase, .volume(name), of: node, "persistent volume \(name)")
    }
  }
}
