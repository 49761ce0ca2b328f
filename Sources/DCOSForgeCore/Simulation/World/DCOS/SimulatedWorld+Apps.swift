import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// The launches and kills of replicated apps, and what they serve.
extension SimulatedWorld {
  /// The time from a change of the agents to the next round of offers.
  private static let launchDelay = Duration.seconds(2)
  /// The time that Marathon takes to revive its offers after a task has ended, up to 8 s when real.
  private static let reviveDelay = Duration.seconds(5)
  /// Mesos's default `kill_policy`.
  private static let killGracePeriod = Duration.seconds(3)

  /// Returns whether the replica's process exists, whatever Marathon believes.
  func runs(_ replica: SimulatedApp.Replica) -> Bool {
    guard let node = machines[replica.host.disk], node.exists, node.isUp else { return false }
    return (node.boots, node.taskNumber) == (replica.host.boot, replica.host.tasks)
      && !node.isGone && replica.ends.map { now < $0 } ?? true
  }

  func serves(_ replica: SimulatedApp.Replica, of app: SimulatedApp) -> Bool {
    runs(replica) && replica.ends == nil && now.since(replica.started) >= app.startup
  }

  func hasFinished(_ replica: SimulatedApp.Replica, of app: SimulatedApp) -> Bool {
    if case .metronome(let time) = app.owner { now.since(replica.started) >= time } else { false }
  }

  func servingCount(of app: SimulatedApp) -> Int { app.replicas.count { serves($0, of: app) } }

  mutating func recordServingReplicas() {
    for (name, app) in marathon.replicated {
      let fewest = min(app.fewestServing, servingCount(of: app))
      marathon.replicated[name]?.fewestServing = fewest
      guard case .metronome = app.owner else { continue }
      let unfinished = app.replicas.filter { !hasFinished($0, of: app) }
      if unfinished.contains(where: { !runs($0) || $0.ends != nil }) {
        marathon.replicated[name]?.wasCutShort = true
      }
    }
  }

  func hasWindow(_ agent: IPv4Address) -> Bool { ensemble.windows.contains("\"ip\":\"\(agent)\"") }

  /// Returns whether a maintenance window makes Marathon decline the agent's offers. DC/OS 1.11
  /// leaves that feature off.
  func isInMaintenance(_ agent: IPv4Address) -> Bool {
    guard hasWindow(agent) else { return false }
    let leader = ensemble.mesosLeader.flatMap(disk).flatMap { machines[$0] }
    return leader.flatMap { DCOSVersion(release(of: $0)) } ?? .default >= DCOSVersion(1, 12, 0)
  }

  var offeringAgents: [IPv4Address] {
    ensemble.registered.filter { !ensemble.drained.contains($0) }
  }

  /// Returns Marathon's name for the reason why it declines the agent's offer, if it does.
  func rejection(of agent: IPv4Address, by app: SimulatedApp) -> String? {
    let own = app.replicas.filter { $0.address == agent && !$0.isWiped && !$0.isOld }
    if app.agents?.contains(agent) == false || app.owner == .marathon && isInMaintenance(agent)
      || app.isOnePerAgent && own.contains(where: { !$0.awaitsVolume })
    {
      return "UnfulfilledConstraint"
    }
    if marathon.fullAgents.contains(agent) { return "InsufficientCpus" }
    return app.isResident && app.replicas.count >= app.instances
      && !own.contains(where: \.awaitsVolume)
      ? "NoCorrespondingReservationFound" : nil
  }

  mutating func scheduleLaunches(after delay: Duration = launchDelay) {
    if !marathon.replicated.isEmpty { schedule(.launchesReplicas, after: delay) }
  }

  /// Takes in the ends of tasks that Mesos has reported, and launches what is missing.
  mutating func launchReplicas() {
    guard ensemble.mesosLeader != nil, !faults.contains(.schedulerDisconnected) else { return }
    for (name, var app) in marathon.replicated.sorted(by: { $0.key < $1.key }) {
      if case .metronome = app.owner { continue }
      let running = app.replicas.count { !$0.awaitsVolume }
      takeInEnds(of: &app)
      app.queuedSince = app.missingCount > 0 ? app.queuedSince ?? now : nil
      if app.replicas.count(where: { !$0.awaitsVolume }) < running {
        app.revives = now.advanced(by: Self.reviveDelay)
        scheduleLaunches(after: Self.reviveDelay)
      }
      if app.revives.map({ now >= $0 }) != false { launch(&app) }
      marathon.replicated[name] = app
    }
  }

  private func takeInEnds(of app: inout SimulatedApp) {
    app.replicas = app.replicas.compactMap { replica in
      var replica = replica
      guard !replica.awaitsVolume, isReportedEnded(replica) else {
        return !replica.awaitsVolume || machines[replica.host.disk]?.isGone == false ? replica : nil
      }
      // Only a killed instance is launched again so soon that Marathon remembers its health.
      let hasPassed = replica.inheritsHealth || now.since(replica.started) >= app.startup
      if app.check == .marathon, !app.isPod, replica.ends != nil, !replica.isWiped, hasPassed {
        app.rememberedEnds.append(now)
        if replica.inheritsHealth { app.lastHealthKill = (replica.launch, now) }
      }
      replica.awaitsVolume = true
      return app.isResident && machines[replica.host.disk]?.isGone == false ? replica : nil
    }
  }

  /// All replicas that fit go to one offer, because DC/OS allows 50 or more
  /// (`packages/marathon/extra/marathon.sh`).
  private mutating func launch(_ app: inout SimulatedApp) {
    guard app.missingCount > 0, !app.failsToStart, hasScheduler(app) else { return }
    var offers = offeringAgents.filter { !marathon.unoffered.contains($0) }
    if case let reasons = offers.compactMap({ rejection(of: $0, by: app) }), !reasons.isEmpty {
      app.refusals = (now, reasons.sorted())
    }
    app.rememberedEnds.removeAll { now.since($0) >= SimulatedApp.checkInterval }
    while !offers.isEmpty {
      let agent = offers.remove(at: draw.index(below: offers.count))
      guard let node = disk(at: agent).flatMap({ machines[$0] }) else { continue }
      while app.missingCount > 0, rejection(of: agent, by: app) == nil {
        if let old = app.replicas.firstIndex(where: { $0.awaitsVolume && $0.address == agent }) {
          app.replicas.remove(at: old)
        }
        marathon.launchCount += 1
        var replica = SimulatedApp.Replica(
          launch: marathon.launchCount, address: agent,
          host: (node.disk, node.boots, node.taskNumber), started: now)
        replica.inheritsHealth = app.rememberedEnds.popLast() != nil
        // It has no grace period then (`HealthCheckActor.scala`).
        if replica.inheritsHealth, case let limit = SimulatedApp.checkInterval * 4,
          app.startup > limit
        {
          replica.ends = now.advanced(by: limit)
          scheduleLaunches(after: limit)
        }
        app.replicas.append(replica)
      }
    }
    if app.missingCount <= 0 { app.queuedSince = nil }
    if marathon.replicated.values.contains(where: { $0.owner != .marathon }), app.queuedSince == nil
    {
      // It may be the scheduler that a service waits for.
      scheduleLaunches(after: app.startup)
    }
  }

  func hasScheduler(_ app: SimulatedApp) -> Bool {
    guard case .framework(let scheduler?) = app.owner else { return true }
    return marathon.replicated[scheduler].map(servingCount) ?? 0 > 0
  }

  /// Returns whether Mesos has told Marathon of the task's end. For an agent that is merely silent,
  /// it does so only when it gives up pinging it.
  private func isReportedEnded(_ replica: SimulatedApp.Replica) -> Bool {
    guard !runs(replica) else { return false }
    return replica.ends != nil || ensemble.registered.contains(replica.address)
      || ensemble.silentSince[replica.address].map { now.since($0) >= Self.pingTimeout } ?? true
  }

  mutating func killReplicas(where isMeant: (SimulatedApp, SimulatedApp.Replica) -> Bool) {
    let end = now.advanced(by: Self.killGracePeriod)
    for (name, app) in marathon.replicated {
      for (index, replica) in app.replicas.enumerated()
      where replica.ends.map({ end < $0 }) != false && runs(replica) && isMeant(app, replica) {
        marathon.replicated[name]?.replicas[index].ends = end
      }
    }
    scheduleLaunches(after: Self.killGracePeriod)
  }

  /// Simulates a DELETE of a task or of a pod's instance, which checks no minimum
  /// (`TaskKiller.scala`) and reaches only a connected agent.
  mutating func kill(_ path: String, through master: SimulatedNode) -> HTTPResult {
    if let error = marathonError(on: master) { return error }
    var agent: IPv4Address?
    let wipes = path.hasSuffix("?wipe=true")
    let path = String(path.prefix { $0 != "?" })
    for (name, app) in marathon.replicated where app.owner == .marathon {
      if wipes, path.hasPrefix("/v2/apps/\(name)/") { wipe(path, of: name) }
      let prefix = app.isPod ? "/v2/pods/\(name)::instances/" : "/v2/apps/\(name)/tasks/"
      guard let replica = app.replicas.first(where: { path == prefix + "\(name).\($0.launch)" })
      else { continue }
      agent = replica.address
      guard ensemble.registered.contains(replica.address) else { continue }
      killReplicas { $1.launch == replica.launch }
      if wipes, let index = app.replicas.firstIndex(where: { $0.launch == replica.launch }) {
        marathon.replicated[name]?.replicas[index].isWiped = true
      }
    }
    for (name, app) in marathon.residents
    where path == "/v2/apps/\(name)/tasks/\(app.launchID)" && app.state == .running {
      if wipes { violation = "volumes: the kill of \(name) destroys its volume" }
      agent = app.host
      marathon.residents[name]?.state = .waiting
      launchResidentApps()
    }
    guard let name = agent.flatMap(name) else { return HTTPResult(http: 404, url: path) }
    change(.changed(name, Self.killedReplica))
    return HTTPResult(url: path)
  }

  /// The ID of a task that has ended still selects its instance.
  private mutating func wipe(_ path: String, of name: String) {
    guard var app = marathon.replicated[name] else { return }
    if app.isResident { violation = "volumes: the kill of \(name) destroys its volume" }
    guard !app.replicas.contains(where: { path.hasSuffix(".\($0.launch)") }) else { return }
    if app.rememberedEnds.popLast() == nil,
      let index = app.replicas.lastIndex(where: { $0.inheritsHealth && !$0.isWiped })
    {
      (app.replicas[index].isWiped, app.replicas[index].ends) = (true, now)
      scheduleLaunches()
    }
    marathon.replicated[name] = app
  }

  static let killedReplica = "killed a replica"

  func accepts(_ target: NodePort, from node: SimulatedNode) -> Bool {
    guard let peer = disk(at: target.address).flatMap({ machines[$0] }),
      reaches(from: node, to: peer, port: target.port)
    else { return false }
    guard target.port != 5051 else { return runsMesosAgent(peer) }
    return marathon.replicated.values.contains { app in
      app.replicas.contains {
        NodePort($0.address, SimulatedApp.port + $0.launch) == target
          && (serves($0, of: app) || app.check == .readiness && !app.isPod && runs($0))
      }
    }
  }
}

extension KillRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.milliseconds(200)) { .printed(KillReport.text($0.kill(path, through: $1))) }
  }
}
