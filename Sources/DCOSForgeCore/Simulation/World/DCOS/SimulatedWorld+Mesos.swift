import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts

/// The masters' API, based on `src/master/http.cpp` and `registrar.cpp` in Mesos 1.9.0 and 1.11.0.
extension SimulatedWorld {
  typealias OperatorAnswer = (http: Int, text: String)

  /// The time that a newly elected master takes to recover its registry.
  private static let registryRecovery = Duration.seconds(2)
  /// The time that a new leader waits for agents to register again (`agent_reregister_timeout`).
  private static let reregistration = Duration.seconds(600)
  /// The time after which a leader declares a silent agent unreachable: 20 pings of 15 s.
  static let pingTimeout = Duration.seconds(300)

  /// Every agent's start, in Unix seconds. It matters only whether a registration is before it.
  static let agentStartTime = 1_800_000_000

  // MARK: masters

  func runsMesosMaster(_ node: SimulatedNode) -> Bool {
    node.installedRole == .master && ensemble.firstComplete != nil && node.runsZooKeeper
      && !faults.contains(.componentFails(node.name, .mesosMaster))
      && !isDown(.mesosMaster, on: node)
  }

  private var runningMasters: [IPv4Address] {
    ensemble.serving.filter { disk(at: $0).flatMap { machines[$0] }.map(runsMesosMaster) == true }
  }

  /// The elected master, and whether it has recovered its registry. An election needs only
  /// ZooKeeper, but the recovery needs a quorum of Mesos masters.
  var elected: (address: IPv4Address, isRecovered: Bool)? {
    guard let leader = ensemble.mesosLeader else { return nil }
    guard !isLogLost else { return (leader, false) }
    let running = runningMasters
    guard !running.contains(leader) else {
      return (leader, now.since(ensemble.mesosElected) >= Self.registryRecovery)
    }
    return running.first.map { ($0, running.count >= ensemble.quorum) }
  }

  /// Simulates a request to the node's Mesos master, which redirects it to the elected one.
  func mesos(
    _ path: String, through node: SimulatedNode,
    _ answer: (_ leader: IPv4Address, _ isRecovered: Bool) -> OperatorAnswer
  ) -> HTTPResult {
    let url = "http://\(node.address?.description ?? ""):5050\(path)"
    guard runsMesosMaster(node) else { return Self.refused(url) }
    guard let (leader, isRecovered) = elected else {
      return HTTPResult(http: 503, url: url, text: "No leader elected")
    }
    let (http, text) = answer(leader, isRecovered)
    return HTTPResult(http: http, url: "http://\(leader):5050\(path)", text: text)
  }

  /// Simulates a call of the operator API, which fails until the registry is recovered. Mesos's
  /// listing endpoints respond even before that.
  func api(
    through node: SimulatedNode, _ answer: (IPv4Address) -> OperatorAnswer
  ) -> HTTPResult {
    mesos("/master/api/v1", through: node) { leader, isRecovered in
      isRecovered ? answer(leader) : (503, "Master has not finished recovery")
    }
  }

  func getMaster(through node: SimulatedNode) -> HTTPResult {
    api(through: node) {
      (200, #"{"type":"GET_MASTER","get_master":{"master_info":{"id":"M-\#($0)"}}}"#)
    }
  }

  func mesosMaster(_ node: SimulatedNode) -> HTTPResult {
    let url = "http://\(node.address?.description ?? ""):5050/metrics/snapshot"
    guard runsMesosMaster(node) else { return Self.refused(url) }
    let elected = elected
    let leads = elected != nil && node.address == elected?.address
    var metrics = #""master/elected":\#(leads ? 1 : 0),"#
    if leads, elected?.isRecovered == true {
      let inactive = listed.count { !isActive($0) }
      metrics += #""registrar/state_fetch_ms":12.2,"master/slaves_inactive":\#(inactive),"#
      metrics += #""master/slaves_active":\#(listed.count - inactive),"#
    }
    metrics += #""registrar/log/recovered":\#(elected == nil || hasEmptyReplica(node) ? 0 : 1)"#
    return HTTPResult(url: url, text: "{\(metrics)}")
  }

  // MARK: agents

  private var listed: [IPv4Address] {
    ensemble.disconnected.isEmpty
      ? ensemble.registered : (ensemble.registered + ensemble.disconnected).sorted()
  }

  private func isActive(_ agent: IPv4Address) -> Bool {
    !ensemble.drained.contains(agent) && !ensemble.disconnected.contains(agent)
  }

  func isEmptied(_ agent: IPv4Address) -> Bool {
    ensemble.drained.contains(agent) && !ensemble.deactivated.contains(agent)
  }

  private func canDrain(_ agent: IPv4Address) -> Bool {
    let node = disk(at: agent).flatMap { machines[$0] }
    return node.flatMap { DCOSVersion(release(of: $0)) }?.drainsAgents == true
  }

  func agentList(only id: String?) -> String {
    let own = id?.split(separator: "-").dropFirst().first.flatMap { IPv4Address($0) }
    func isAskedFor(_ agent: IPv4Address) -> Bool {
      id == nil || agent == own && agentID(agent) == id
    }
    // Mesos lists a silent agent until it gives up pinging it. The simulation models that only for
    // a query by ID, where it matters.
    let pinged = [own].compactMap(\.self).filter { !listed.contains($0) && isStillPinged($0) }
    let entries = (listed + pinged).filter(isAskedFor).map { agent in
      let isDeactivated = ensemble.drained.contains(agent)
      let state = ensemble.draining.contains(agent) ? "DRAINING" : "DRAINED"
      let registered = Self.agentStartTime + (ensemble.disconnected.contains(agent) ? -60 : 1)
      let reserved = reservedResources(of: name(at: agent), listedAs: agentID(agent))
      return """
        {"id":"\(agentID(agent))","hostname":"\(agent)","registered_time":\(registered),\
        "active":\(isActive(agent) && pinged.isEmpty),"deactivated":\(isDeactivated),\
        \(isEmptied(agent) ? #""drain_info":{"state":"\#(state)"},"# : "")\
        "capabilities":[\(canDrain(agent) ? #""AGENT_DRAINING""# : "")],\
        \(marathon.usage(of: agent, reserved: reserved)),"resources":{"cpus":2,"mem":6000}}
        """
    }
    let names = recovered(among: id == nil ? nil : own).filter(isAskedFor).map {
      #"{"id":"\#(agentID($0))","hostname":"\#($0)"}"#
    }
    return #"{"slaves":[\#(entries.joined(separator: ","))],"#
      + #""recovered_slaves":[\#(names.joined(separator: ","))]}"#
  }

  private func isStillPinged(_ agent: IPv4Address) -> Bool {
    ensemble.silentSince[agent].map {
      $0 > ensemble.mesosElected && now.since($0) < Self.pingTimeout
    } ?? false
  }

  /// Returns the agents in the registry that have not yet registered with the new leader.
  private func recovered(among only: IPv4Address?) -> [IPv4Address] {
    guard now.since(ensemble.mesosElected) <= Self.reregistration else { return [] }
    let candidates =
      only.map { [disk(at: $0).flatMap { machines[$0] }].compactMap(\.self) } ?? nodes
    let known = Set(listed)
    let running = candidates.filter { $0.isUp && $0.hasRegistered && !$0.isGone }
    let silent = ensemble.silentSince.filter { address, since in
      address == only ?? address && since <= ensemble.mesosElected
        && ensemble.mesosElected.since(since) < Self.pingTimeout
    }
    return Set(running.compactMap(\.address) + silent.keys).subtracting(known).sorted()
  }

  // MARK: calls

  mutating func applyOperatorCall(_ call: OperatorCall, through node: SimulatedNode)
    -> OperatorAnswer
  {
    guard getMaster(through: node).isGood, runningMasters.count >= ensemble.quorum else {
      return (503, "")
    }
    let agent = listed.first { agentID($0) == call.agent }
    let isPinged = ensemble.silentSince.keys.contains {
      agentID($0) == call.agent && isStillPinged($0)
    }
    switch (call, agent) {
    case (.update(let body), _):
      guard let schedule = body.firstMatch(of: #/"schedule":(.*)\}\}$/#)?.1 else { break }
      let machines = schedule.matches(of: #/"ip":"[0-9.]*"/#).map(\.0)
      guard Set(machines).count == machines.count else {
        return (400, "Machine appears more than once in the schedule")
      }
      ensemble.windows = machines.isEmpty ? "{}" : String(schedule)
    case (.deactivate, let agent?):
      guard canDrain(agent) else { return (400, "Failed to parse body into Call") }
      if ensemble.drained.insert(agent).inserted { ensemble.deactivated.insert(agent) }
      if let name = name(at: agent) { change(.changed(name, "deactivated")) }
    case (.markGone, nil):
      guard ensemble.admitted[call.agent] != nil else {
        return (404, "Agent '\(call.agent)' not found")
      }
      if DCOSVersion(release(of: node))?.endsUnreachableTasks == false,
        !ensemble.markingGone.insert(call.agent).inserted
      {
        return (503, "Agent '\(call.agent)' is already being transitioned to gone")
      }
      markGone(call.agent)
    case (.drain, nil), (.deactivate, nil): return (400, "Unknown agent")
    case (.reactivate, nil): return (400, "Agent is not deactivated")
    case (.markGone, let agent?): deregister(agent)
    case (.drain, let agent?):
      guard canDrain(agent) else { return (400, "Agent \(call.agent) is not capable of draining") }
      guard !hasWindow(agent) else {
        return (400, "Agent \(call.agent) is part of a maintenance schedule")
      }
      ensemble.drained.insert(agent)
      ensemble.draining.insert(agent)
      ensemble.deactivated.remove(agent)
      killReplicas { $1.address == agent }
      if let name = name(at: agent) { change(.changed(name, "drained")) }
      endDrain(agent)
    case (.reactivate, let agent?):
      guard ensemble.drained.contains(agent) else { return (400, "Agent is not deactivated") }
      guard !ensemble.draining.contains(agent) else {
        return (400, "Agent is still in the DRAINING state")
      }
      if ensemble.disconnected.contains(agent) {
        violation = "upgrade: \(agent) is reactivated while disconnected (MESOS-10116)"
      }
      ensemble.drained.remove(agent)
      ensemble.deactivated.remove(agent)
      if let name = name(at: agent) { change(.changed(name, "reactivated")) }
    }
    scheduleLaunches()
    endResidentTasks(after: call, isListed: agent != nil || isPinged, on: node)
    return (200, "")
  }

  /// Ends the drain, or retries later if a disconnected scheduler cannot acknowledge the kills.
  mutating func endDrain(_ agent: IPv4Address) {
    guard ensemble.draining.contains(agent) else { return }
    let isUnheard = marathon.replicated.values.contains { app in
      !hasScheduler(app) && app.replicas.contains { $0.address == agent }
    }
    guard !faults.contains(.schedulerDisconnected), !faults.contains(.schedulerReplaced), !isUnheard
    else {
      schedule(.drainEnds(agent), after: .seconds(5))
      return
    }
    ensemble.draining.remove(agent)
  }

  private mutating func deregister(_ agent: IPv4Address) {
    ensemble.registered.removeAll { $0 == agent }
    ensemble.disconnected.remove(agent)
    ensemble.drained.remove(agent)
    ensemble.deactivated.remove(agent)
    ensemble.draining.remove(agent)
    markGone(agentID(agent))
  }

  private mutating func markGone(_ id: String) {
    // A leader keeps awaiting an agent that it has recovered from the registry (MESOS-9739).
    ensemble.silentSince = ensemble.silentSince.filter { address, since in
      since <= ensemble.mesosElected || !(id + "-").hasPrefix("S-\(address)-")
    }
    guard let (disk, number) = ensemble.admitted[id], let node = machines[disk],
      node.hasRegistered, node.agentNumber == number, !node.isGone
    else { return }
    machines[disk]?.isGone = true
    machines[disk]?.isSettled = false
    change(.deregistered(node.name))
  }
}

extension AgentsRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in
      let slaves = world.mesos("/master/slaves", through: node) { _, isRecovered in
        (200, isRecovered ? world.agentList(only: id) : #"{"slaves":[],"recovered_slaves":[]}"#)
      }
      return world.printed([world.getMaster(through: node), slaves]) {
        AgentsReport.text(master: $0[0], slaves: $0[1])
      }
    }
  }
}

extension OperatorCallRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    var answer: SimulatedWorld.OperatorAnswer = (503, "")
    let isRefused = try run.change { world, _ in
      world.ensemble.mesosLeader != nil && world.triggerFault { $0 == .callRefused } != nil
    }
    if !isRefused {
      answer = try await run.work(.seconds(1)) { $0.applyOperatorCall(call, through: $1) }
    }
    return try run.change { .printed(OperatorCall.text($0.api(through: $1) { _ in answer })) }
  }
}
