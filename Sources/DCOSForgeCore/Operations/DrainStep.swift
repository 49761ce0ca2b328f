import ForgeDCOS
import ForgeSupport
import ForgePorts
import ForgePlanning
import ForgeNodeProtocol
import ForgeModel

extension StepRunner {
  /// Asks the leading Mesos master to end an agent's tasks and to forget it, and waits until it is
  /// listed no more.
  ///
  /// Without a master that can be asked there is nothing to drain from; the error says so.
  func drain(
    _ id: StepID, _ name: NodeName, _ deadline: Moment
  ) async throws(ForgeError) -> StepOutcome {
    guard let address = try await address(of: name) else {
      return .unchanged("it has no machine any more")
    }
    var asked: Set<String> = []
    var since = context.clock.now
    var round = 0
    return try await poll(id, until: deadline, drainError(name, "")) {
      let master = spec.nodes(.master)[round % spec.nodes(.master).count]
      round += 1
      let seen: String
      do throws(ForgeError) {
        let list = try await listing(at: master, since: since) {
          $0.agents != nil && $0.agents(at: address).isEmpty
            && !$0.awaited.contains(address.description)
        }
        guard let listing = list, listing.agents != nil else {
          let seen = list?.source ?? "the leader's next list of agents is awaited"
          return .waiting(seen, drainError(name, seen))
        }
        guard let agent = listing.agents(at: address).first else {
          guard !listing.awaited.contains(address.description) else {
            let seen = "the new leader \(listing.source) has not heard from it yet"
            return .waiting(seen, drainError(name, seen))
          }
          return .ended(asked.isEmpty ? .unchanged("no master lists it") : .changed("drained"))
        }
        // An agent that does not answer has nothing that could be ended well.
        let call: OperatorCall =
          agent.isActive && spec.dcos.version.drainsAgents
          ? .drain(agent: agent.id) : .markGone(agent: agent.id)
        if !asked.contains(agent.id) {
          let result = try await run(
            .callMesos(call, at: master.address), on: master, timeout: readingTimeout)
          try call.check(result, on: master.name)
          asked.insert(agent.id)
          since = context.clock.now
        }
        seen = "the leader \(listing.source) still lists it as \(agent.id)"
      } catch {
        seen = "\(master.name) could not be asked: \(error.summary)"
      }
      return .waiting(seen, drainError(name, seen))
    }
  }

  /// Ends the tasks of an agent that stays; it gets no others until it is reactivated.
  func empty(_ id: StepID, _ node: NodeSpec, _ deadline: Moment) async throws(ForgeError) {
    try await settle(id, node, deadline, until: \.isDrained) { agent in
      agent.isDeactivated ? nil : .drain(agent: agent.id, forGood: false)
    }
  }

  /// Lets an agent have tasks again, if it was drained.
  func reactivate(_ id: StepID, _ node: NodeSpec, _ deadline: Moment) async throws(ForgeError) {
    try await settle(id, node, deadline, until: { !$0.isDeactivated }) { agent in
      .reactivate(agent: agent.id)
    }
  }

  /// Makes the call until the leading Mesos master lists the agent as it should be.
  private func settle(
    _ id: StepID, _ node: NodeSpec, _ deadline: Moment,
    until isDone: (AgentsReport.Agent) -> Bool, _ order: (AgentsReport.Agent) -> OperatorCall?
  ) async throws(ForgeError) {
    let masters = spec.nodes(.master)
    let agentID = try? await tasks(on: node).id
    var round = 0
    _ = try await poll(id, until: deadline, drainError(node.name, "")) {
      let master = masters[round % masters.count]
      round += 1
      var seen = "no master lists it"
      do throws(ForgeError) {
        let list = try await listing(at: master, only: agentID)
        if let agent = list.agents(at: node.address).first {
          if isDone(agent) { return .ended(.unchanged("")) }
          if let call = order(agent) {
            let result = try await run(
              .callMesos(call, at: master.address), on: master, timeout: readingTimeout)
            try call.check(result, on: master.name)
          }
          seen =
            "the leader \(list.source) lists it as "
            + (agent.isDeactivated ? "deactivated, with tasks" : "active")
        }
      } catch {
        seen = "\(master.name) could not be asked: \(error.summary)"
      }
      return .waiting(seen, drainError(node.name, seen))
    }
  }

  private func drainError(_ name: NodeName, _ seen: String) -> ForgeError {
    let isInFile = spec.node(name) != nil
    return ForgeError(
      .timeout, "was not drained within \(limits.join.brief)", on: name.description,
      observed: seen,
      advice: "see the tasks that do not end in the dashboard; "
        + (isInFile
          ? "wipe --force does not drain" : "one whose machine is off is not waited for"),
      disposition: .final)
  }

  /// The address that the node's machine was made with, whether or not the node is in the file.
  private func address(of name: NodeName) async throws(ForgeError) -> IPv4Address? {
    blueprint.identity.domain(of: name, among: try await domains(of: name))?.mark.address
  }
}
