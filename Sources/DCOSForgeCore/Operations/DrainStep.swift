import ForgeDCOS
import ForgeSupport
import ForgePorts
import ForgePlanning
import ForgeNodeProtocol
import ForgeModel

/// Draining agents, and reactivating them. Only the list of a leader that has recovered its
/// registry decides anything here.
extension StepRunner {
  /// What to do about an agent, given how the leader lists it.
  private enum Action {
    case finish(StepOutcome)
    case call(OperatorCall)
    case wait(Obstacle)
  }

  /// What is waited for, and what the operator can do about it.
  private struct Obstacle {
    var seen: String
    var advice: String

    static func noLeader(_ seen: String) -> Obstacle {
      Obstacle(seen: seen, advice: "repair the masters (dcosforge diagnose)")
    }

    static func unregistered(_ name: NodeName) -> Obstacle {
      Obstacle(
        seen: "it has not registered with the leading Mesos master again",
        advice: "see why with `journalctl -u 'dcos-mesos-slave*'` on \(name)")
    }

    /// Mesos ends a drain only when the schedulers have acknowledged that their tasks ended.
    static func draining(disconnected: [String]) -> Obstacle {
      let seen = "it is DRAINING, which Mesos cannot undo"
      guard !disconnected.isEmpty else {
        return Obstacle(
          seen: "\(seen); its tasks have not ended, or their schedulers have not acknowledged that",
          advice: "check the schedulers (dcosforge services), or raise limits.join")
      }
      let names = disconnected.joined(separator: ", ")
      return Obstacle(
        seen: "\(seen); disconnected schedulers cannot acknowledge their tasks' end: \(names)",
        advice: "bring \(names) back (dcosforge diagnose)")
    }
  }

  /// How long a drain may last before the schedulers are looked at, once: their list is as long as
  /// the cluster.
  private static let drainPatience = Duration.seconds(20)

  /// Asks the leading Mesos master to end an agent's tasks and to mark it gone, and waits until it
  /// is listed no more.
  func drain(
    _ id: StepID, _ name: NodeName, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    guard let address = try await address(of: name) else {
      return .unchanged("it has no machine any more")
    }
    let wayOut =
      spec.node(name) != nil
      ? "dcosforge wipe \(name) --force skips the drain"
      : "an agent whose machine is off is dropped by Mesos within minutes"
    var outcome = StepOutcome.unchanged("the leading Mesos master does not list it")
    return try await change(
      name, at: address, id, deadline, failure: "was not drained", wayOut: "; \(wayOut)",
      list: { (master, since) async throws(ForgeError) in
        try await listing(at: master, since: since) {
          $0.agents != nil && $0.agents(at: address).isEmpty
            && !$0.awaited.contains(address.description)
        }
      },
      decide: { agent in
        guard let agent else { return .finish(outcome) }
        // An agent that is disconnected has nothing that could be ended gracefully.
        if agent.canDrain, agent.drain == nil, agent.isActive || agent.isDeactivated {
          outcome = .changed("drained")
          return .call(.drain(agent: agent.id))
        }
        outcome = .changed(
          agent.canDrain ? "marked gone" : "marked gone: Mesos before DC/OS 2.0 cannot drain")
        return .call(.markGone(agent: agent.id))
      })
  }

  /// Ends the tasks of an agent that stays; it gets no others until it is reactivated.
  func empty(_ id: StepID, _ node: NodeSpec, _ deadline: Moment) async throws(ForgeError) {
    try await change(node, id, deadline, failure: "was not drained") { agent in
      agent.drain == .drained
        ? .finish(.unchanged("")) : .call(.drain(agent: agent.id, forGood: false))
    }
  }

  /// Lets an agent have tasks again, if it was drained.
  func reactivate(_ id: StepID, _ node: NodeSpec, _ deadline: Moment) async throws(ForgeError) {
    try await change(node, id, deadline, failure: "did not become active again") { agent in
      guard agent.isDeactivated else { return .finish(.unchanged("")) }
      // Reactivating a disconnected agent crashes the leader of DC/OS 2.0.0 to 2.0.4 (MESOS-10116).
      return await isRegistered(node)
        ? .call(.reactivate(agent: agent.id)) : .wait(.unregistered(node.name))
    }
  }

  /// Whether the leader lists the agent as deactivated; without a leader, whether this run drains.
  func mayBeDeactivated(_ node: NodeSpec) async -> Bool {
    guard spec.dcos.version.drainsAgents else { return false }
    for master in spec.nodes(.master) where !context.stop.isRaised {
      guard let list = try? await listing(at: master), list.agents != nil else { continue }
      let listed = list.agents(at: node.address)
      if !listed.isEmpty { return listed.contains(where: \.isDeactivated) }
      break
    }
    return blueprint.wanted.drainsAgents
  }

  /// Changes an agent that stays, which is listed by its id.
  private func change(
    _ node: NodeSpec, _ id: StepID, _ deadline: Moment, failure: String,
    decide: (AgentsReport.Agent) async -> Action
  ) async throws(ForgeError) {
    let agentID = try? await tasks(on: node).id
    _ = try await change(
      node.name, at: node.address, id, min(deadline, context.clock.now.advanced(by: limits.join)),
      failure: failure, wayOut: "",
      list: { (master, _) async throws(ForgeError) in try await listing(at: master, only: agentID)
      },
      decide: { agent in
        guard let agent else { return .wait(.unregistered(node.name)) }
        return await decide(agent)
      })
  }

  /// Asks the masters in turn for the leader's list and does what `decide` says, until it finishes.
  ///
  /// `list` gives one that was asked for since a moment, or nil while that is awaited. `decide`
  /// gets nil for an agent that the leader does not know; it is not asked about one that is
  /// DRAINING or has to register again.
  private func change(
    _ name: NodeName, at address: IPv4Address, _ id: StepID, _ deadline: Moment, failure: String,
    wayOut: String, list: (NodeSpec, Moment) async throws(ForgeError) -> AgentsReport?,
    decide: (AgentsReport.Agent?) async -> Action
  ) async throws(ForgeError) -> StepOutcome {
    let (masters, began) = (spec.nodes(.master), context.clock.now)
    var (round, since) = (0, began)
    var disconnected: [String]?
    var obstacle = Obstacle.noLeader("no Mesos master has answered")
    var (hasAnswered, isDeactivated) = (false, false)
    func timeout() -> ForgeError {
      ForgeError(
        .timeout, "\(failure) within \(limits.join.brief)", on: name.description,
        observed: obstacle.seen + (isDeactivated ? "; it is deactivated and gets no tasks" : ""),
        advice: "\(obstacle.advice), then run dcosforge up\(wayOut)",
        disposition: .final)
    }
    func action(on list: AgentsReport, from master: NodeSpec) async -> Action {
      let agent = list.agents(at: address).first
      isDeactivated = agent?.isDeactivated ?? isDeactivated
      if agent == nil, list.awaited.contains(address.description) {
        return .wait(.unregistered(name))
      }
      guard agent?.drain == .draining else { return await decide(agent) }
      if disconnected == nil, context.clock.now.since(began) >= Self.drainPatience {
        disconnected = await disconnectedSchedulers(at: master)
      }
      return .wait(.draining(disconnected: disconnected ?? []))
    }
    return try await poll(id, until: deadline, timeout()) {
      let master = masters[round % masters.count]
      round += 1
      do throws(ForgeError) {
        guard let list = try await list(master, since) else {
          return .waiting(obstacle.seen, timeout())
        }
        guard list.agents != nil else {
          // A master that is down says less than one that knows why nobody leads.
          if list.isFromMaster || !hasAnswered { obstacle = .noLeader(list.source) }
          hasAnswered = hasAnswered || list.isFromMaster
          return .waiting(obstacle.seen, timeout())
        }
        hasAnswered = true
        switch await action(on: list, from: master) {
        case .finish(let outcome): return .ended(outcome)
        case .wait(let awaited): obstacle = awaited
        case .call(let call):
          defer { since = context.clock.now }
          let result = try await run(
            .callMesos(call, at: master.address), on: master, timeout: readingTimeout)
          try call.check(result, on: master.name)
          if case .drain = call { isDeactivated = true }
          obstacle = Obstacle(
            seen: "the leader \(list.source) has accepted the call", advice: "raise limits.join")
        }
      } catch {
        guard error.category != .refused else {
          return .failed(
            ForgeError(
              .refused, "\(failure): \(error.summary)", on: name.description,
              observed: error.observed,
              advice: "remove the cause, then run dcosforge up\(wayOut)", disposition: .final))
        }
        if !hasAnswered || error.category == .step { obstacle = .noLeader(error.description) }
      }
      return .waiting(obstacle.seen, timeout())
    }
  }

  /// The names of the frameworks that Mesos lists as inactive; nil when it cannot be asked.
  private func disconnectedSchedulers(at master: NodeSpec) async -> [String]? {
    let result = try? await run(
      .ask(.services, at: master.address), on: master, timeout: readingTimeout)
    let report = result.flatMap { try? ServicesReport($0, on: master) }
    return report?.services.filter { !$0.isActive }.prefix(5).map { ReportText.plain($0.name) }
  }

  private func isRegistered(_ node: NodeSpec) async -> Bool {
    let result = try? await run(
      .ask(.agentRegistration, at: node.address), on: node, timeout: readingTimeout)
    return result.flatMap { try? AgentRegistrationReport($0, on: node) }?.isRegistered ?? false
  }

  /// The address that the node's machine was made with, whether or not the node is in the file.
  private func address(of name: NodeName) async throws(ForgeError) -> IPv4Address? {
    blueprint.identity.domain(of: name, among: try await domains(of: name))?.mark.address
  }
}
