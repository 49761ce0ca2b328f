package import ForgeModel
import ForgeNodeProtocol

struct RestartPlanner {
  let blueprint: Blueprint
  let masterOrder: [NodeName]
  let step: StepFactory
  private var spec: ClusterSpec { blueprint.spec }
  private var request: Request { blueprint.request }

  /// Returns a `rejoin` step for each resized node that is not back yet. Restarts wait for these.
  func rejoinSteps(_ nodeStates: [NodeState]) -> [PlannedStep] {
    guard nodeStates.contains(where: \.needsRollingRestart) else { return [] }
    return nodeStates.filter {
      $0.awaitsRejoin && !$0.needsRollingRestart && $0.node.role != .bootstrap
        && $0.installReason == nil
    }.map { step(.rejoin, $0.node.name, reason: "not seen back since it was resized") }
  }

  /// Returns the restarts: the bootstrap node, one master at a time, then the agents in batches.
  func steps(_ nodeStates: [NodeState], after others: [StepID], mode: StopMode = .graceful)
    -> [PlannedStep]
  {
    let rolling = Dictionary(
      uniqueKeysWithValues: nodeStates.filter(\.needsRollingRestart).map { ($0.node.name, $0) })
    guard !rolling.isEmpty else { return [] }
    let commands = [
      request.patch.run.map { _ in "--run" }, request.patch.check.map { _ in "--check" },
    ]
    .compactMap { $0.map { "the command of \($0)" } }
    func restart(_ node: NodeSpec, after previous: some Collection<NodeSpec>) -> PlannedStep {
      let changes = rolling[node.name]?.transition.appliedChanges ?? []
      var restart = step(
        .restart(node.name, mode: mode, appliesChanges: step.appliesChanges),
        reason: (changes.map(\.description) + commands + [
          downtime(of: node, rolling[node.name]?.agent)
        ])
        .joined(
          separator: "; "),
        requires: others + previous.map { StepID(.restart, $0.name) })
      restart.limit += (spec.limits.boot + spec.limits.scripts) * commands.count
      return restart
    }
    let oneAtATime = (spec.nodes(.bootstrap) + orderedMasters).filter { rolling[$0.name] != nil }
    let all = spec.nodes.filter { $0.role.isAgent && rolling[$0.name] != nil }
    // An agent that an earlier run left unfinished goes first, because the others need its room.
    let failed = Set(
      rolling.filter { $1.awaitsRejoin || $1.vm?.metadata.awaitsReactivation == true }.keys)
    let agents = all.filter { failed.contains($0.name) } + all.filter { !failed.contains($0.name) }
    return oneAtATime.indices.map { restart(oneAtATime[$0], after: oneAtATime[..<$0].suffix(1)) }
      + spec.batched(agents).map { restart($0, after: $1.isEmpty ? oneAtATime.suffix(1) : $1) }
  }

  /// The masters in the order of their restarts, with the leader last if it is known.
  var orderedMasters: [NodeSpec] {
    masterOrder.isEmpty ? spec.nodes(.master) : masterOrder.compactMap(spec.node)
  }

  private func downtime(of node: NodeSpec, _ agent: AgentStateReport?) -> String {
    switch node.role {
    case .bootstrap: return "one reboot, no downtime for the cluster"
    case .master:
      return spec.nodes(.master).count > 1
        ? "one reboot, the other masters keep the quorum"
        : "one reboot, the only master: the control plane is down meanwhile"
    case .agent, .publicAgent:
      let tasks = agent.map { $0.taskList.map { "drains \($0)" } ?? "no tasks are running" }
      return "one reboot, \(tasks ?? "drains its tasks")"
    }
  }

  /// Returns warnings about agents that may get a new Mesos agent ID, or fail to start, after a
  /// resize. Mesos keeps an agent's ID only if no resource shrinks
  /// (`reconfiguration_policy=additive`), and adding vCPUs shrinks the usable memory because the
  /// kernel needs more. Mesos recovers reservations and volumes under any ID (`Slave::recover`).
  func resizeWarnings(_ nodeStates: [NodeState]) -> [String] {
    let agents = nodeStates.filter { nodeState in
      guard nodeState.node.role.isAgent else { return false }
      return if case .restart = nodeState.transition { blueprint.appliesResizes } else { true }
    }
    func names(where isMeant: (NodeState, MachineChange) -> Bool) -> String {
      agents.filter { agent in agent.transition.appliedChanges.contains { isMeant(agent, $0) } }
        .map(\.node.name.description).joined(separator: ", ")
    }
    let agentsWithNewID = names { $1.reduction != nil || $1.part == .vcpus }
    let unchecked = names { $1.reduction != nil && $0.agent == nil }
    return [
      (
        agentsWithNewID,
        "may register under a new agent ID; reservations and persistent volumes stay"
      ),
      (unchecked, "reservations could not be read; Mesos will not start if they no longer fit"),
    ].filter { !$0.0.isEmpty }.map { "\($0.0): \($0.1)" }
  }

  /// Returns a refusal if a resize would make the agent too small for its reservations. An agent
  /// whose checkpointed reservations exceed its resources exits during recovery, even under a new
  /// ID (`Slave::recover` in Mesos).
  func reservationRefusal(_ nodeState: NodeState) -> ForgeError? {
    let name = nodeState.node.name
    let unreserved = nodeState.agent?.unreserved ?? [:]
    return (nodeState.transition.appliedChanges + nodeState.reimageChanges(to: blueprint)).first {
      ($0.reduction ?? 0) > (unreserved[$0.part] ?? .infinity)
    }.map { change in
      ForgeError(
        .refused, "would be too small for the resources that frameworks have reserved on it",
        on: name.description, observed: change.description,
        next: [.revert(), .external(.fixNode, "move those services first")])
    }
  }
}

extension ClusterSpec {
  package var batchSize: Int {
    max(1, nodes.count(where: \.role.isAgent) * parallel.upgradePercent / 100)
  }

  /// Pairs each agent with the batch of agents that it waits for. The first agent is the canary and
  /// goes alone. The others follow in batches of `parallel.upgrade_percent` of all agents.
  func batched(_ agents: [NodeSpec]) -> [(agent: NodeSpec, before: ArraySlice<NodeSpec>)] {
    let size = batchSize
    return agents.enumerated().map { index, agent in
      let begin = index == 0 ? 0 : (index - 1) / size * size + 1
      return (agent, agents[max(0, begin - size)..<begin])
    }
  }
}
