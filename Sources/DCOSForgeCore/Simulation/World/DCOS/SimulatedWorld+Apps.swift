import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// The launches and kills of replicated apps, and what they serve.
extension SimulatedWorld {
  /// The time that Marathon takes to revive its offers and launch a task.
  private static let launchDelay = Duration.seconds(2)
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

  func servingCount(of app: SimulatedApp) -> Int { app.replicas.count { serves($0, of: app) } }

  mutating func recordServingReplicas() {
    for (name, app) in marathon.replicated {
      let fewest = min(app.fewestServing, servingCount(of: app))
      marathon.replicated[name]?.fewestServing = fewest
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
    let own = app.replicas.filter { $0.address == agent }
    if app.agents?.contains(agent) == false || isInMaintenance(agent)
      || app.isOnePerAgent && own.contains(where: { !$0.awaitsVolume })
    {
      return "UnfulfilledConstraint"
    }
    if marathon.fullAgents.contains(agent) { return "InsufficientCpus" }
    return app.replicas.count >= app.instances && !own.contains(where: \.awaitsVolume)
      ? "NoCorrespondingReservationFound" : nil
  }

  mutating func scheduleLaunches(after delay: Duration = launchDelay) {
    if !marathon.replicated.isEmpty { schedule(.launchesReplicas, after: delay) }
  }

  /// Takes in the ends of tasks that Mesos has reported, and launches what is missing. All that fit
  /// go to one offer, because DC/OS allows 50 or more (`packages/marathon/extra/marathon.sh`).
  mutating func launchReplicas() {
    guard ensemble.mesosLeader != nil, !faults.contains(.schedulerDisconnected) else { return }
    for (name, var app) in marathon.replicated.sorted(by: { $0.key < $1.key }) {
      app.replicas = app.replicas.compactMap { replica in
        var replica = replica
        replica.awaitsVolume = replica.awaitsVolume || isReportedEnded(replica)
        let disk = machines[replica.host.disk]
        return !replica.awaitsVolume || app.isResident && disk?.isGone == false ? replica : nil
      }
      var offers = offeringAgents
      while !offers.isEmpty {
        let agent = offers.remove(at: draw.index(below: offers.count))
        guard let node = disk(at: agent).flatMap({ machines[$0] }) else { continue }
        while app.replicas.count(where: { !$0.awaitsVolume }) < app.instances,
          rejection(of: agent, by: app) == nil
        {
          if let old = app.replicas.firstIndex(where: { $0.awaitsVolume && $0.address == agent }) {
            app.replicas.remove(at: old)
          }
          marathon.launchCount += 1
          app.replicas.append(
            .init(
              launch: marathon.launchCount, address: agent,
              host: (node.disk, node.boots, node.taskNumber), started: now))
        }
      }
      marathon.replicated[name] = app
    }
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
      where replica.ends == nil && runs(replica) && isMeant(app, replica) {
        marathon.replicated[name]?.replicas[index].ends = end
      }
    }
    scheduleLaunches(after: Self.killGracePeriod + Self.launchDelay)
  }

  /// Simulates a DELETE of a task or of a pod's instance, which checks no minimum
  /// (`TaskKiller.scala`) and reaches only a connected agent.
  mutating func kill(_ path: String, through master: SimulatedNode) -> HTTPResult {
    if let error = marathonError(on: master) { return error }
    var agent: IPv4Address?
    for (name, app) in marathon.replicated {
      let prefix = app.isPod ? "/v2/pods/\(name)::instances/" : "/v2/apps/\(name)/tasks/"
      guard let replica = app.replicas.first(where: { path == prefix + "\(name).\($0.launch)" })
      else { continue }
      agent = replica.address
      guard ensemble.registered.contains(replica.address) else { continue }
      killReplicas { $1.launch == replica.launch }
    }
    for (name, app) in marathon.residents
    where path == "/v2/apps/\(name)/tasks/\(app.launchID)" && app.state == .running {
      agent = app.host
      marathon.residents[name]?.state = .waiting
      launchResidentApps()
    }
    guard let name = agent.flatMap(name) else { return HTTPResult(http: 404, url: path) }
    change(.changed(name, Self.killedReplica))
    return HTTPResult(url: path)
  }

  static let killedReplica = "killed a replica"

  func accepts(_ target: NodePort, from node: SimulatedNode) -> Bool {
    guard let peer = disk(at: target.address).flatMap({ machines[$0] }),
      reaches(from: node, to: peer, port: target.port)
    else { return false }
    guard target.port != 5051 else { return runsMesosAgent(peer) }
    return marathon.replicated.values.contains { app in
      app.replicas.contains {
        NodePort($0.address, SimulatedApp.port + $0.launch) == target && serves($0, of: app)
      }
    }
  }
}

extension KillRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.milliseconds(200)) { .printed(KillReport.text($0.kill(path, through: $1))) }
  }
}
