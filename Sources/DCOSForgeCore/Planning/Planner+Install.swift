import ForgeModel
import ForgeNodeProtocol

/// From a node that answers to one that runs DC/OS.
extension Planner {
  func preparationSteps(_ situation: Situation) -> [PlannedStep] {
    let node = situation.node
    var steps: [PlannedStep] = []
    let isPrepared = keepsSystem(situation)
    if !isPrepared, let reason = prerequisiteReason(situation) {
      // An existing machine with another address stays as it is.
      let look = node.existing == nil ? [] : [StepID(.ipDetect, node.name)]
      steps.append(step(.prerequisites, node.name, reason: reason, requires: look))
    }
    let servesTime = blueprint.timeSettings(node).servesTo != nil
    if !isPrepared || servesTime, let reason = timeReason(situation) {
      let server = blueprint.timeSettings(node).servers.isEmpty ? nil : spec.bootstrap?.name
      steps.append(
        step(
          .time, node.name, reason: reason,
          after: server == node.name ? [] : [StepID(.time, server)]))
    }
    if let reason = situation.install {
      steps.append(step(.ipDetect, node.name, reason: reason))
      if spec.hypervisors.count > 1 || !spec.existingNodes.isEmpty {
        steps.append(
          step(
            .reachPeers, node.name, reason: "must reach nodes on other hosts",
            after: placement.peers(of: node, in: spec).map { StepID(.reachable, $0.name) }))
      }
    }
    return steps
  }

  private func prerequisiteReason(_ situation: Situation) -> String? {
    guard let facts = situation.facts else { return situation.unknown }
    let missing = facts.prerequisites.filter(\.isToDo)
    return missing.isEmpty ? nil : "to fix: " + missing.map(\.item).joined(separator: ", ")
  }

  private func timeReason(_ situation: Situation) -> String? {
    guard let facts = situation.facts else { return situation.unknown }
    guard facts.isTimeSet else { return "time configuration does not match time.servers" }
    guard let clock = facts.clock else { return "clock status could not be read" }
    let serves = blueprint.timeSettings(situation.node).servesTo != nil
    return clock.isGood || serves && clock.source == ClockRecord.local
      ? nil : "the clock is not synchronized (\(clock.source))"
  }

  func bootstrapSteps(_ situation: Situation) -> [PlannedStep] {
    let node = situation.node.name
    let current = situation.facts?.generated == blueprint.generation.inputs
    // What is generated tells later runs that the upgrade's backup was made.
    guard current || !defersUpgrade else { return [] }
    var steps: [PlannedStep] = []
    if !current || !upgrade.nodes.isEmpty {
      let reason =
        situation.unknown ?? (current ? "needed by the nodes to upgrade" : nil)
        ?? (situation.facts?.generated == nil
          ? "DC/OS has not been generated"
          : "configuration or installer changed since the last run")
      let asked = witnesses(among: situations).map { StepID(.reachable, $0) }
      steps.append(step(.generate, node, reason: reason, after: asked))
    }
    if !current || situation.facts?.served == nil || !upgrade.nodes.isEmpty {
      steps.append(
        step(.serve, node, reason: situation.unknown ?? "install files are not being served"))
    }
    return steps
  }

  func installSteps(_ situations: [Situation]) -> [PlannedStep] {
    let due = situations.filter { $0.install != nil }
    let masters = due.filter { $0.node.role == .master }
    let agents =
      due.filter { $0.node.role == .agent } + due.filter { $0.node.role == .publicAgent }
    // What is looked at on a node before DC/OS is installed there.
    var steps = due.flatMap { situation in
      [StepKind.fetch, .preflight].map {
        step($0, situation.node.name, reason: situation.install ?? "")
      }
    }
    if !due.isEmpty, spec.bootstrap == nil {
      steps.append(step(.verifyServed, reason: "new nodes install from \(spec.bootstrapURL)"))
    }
    steps += masters.map { step(.installMaster, $0.node.name, reason: $0.install ?? "") }
    let isUnproved = owned.contains(where: \.mark.awaitsProof) || rebuild != nil
    guard !due.isEmpty || isUnproved || !upgrade.nodes.isEmpty || !comingMasters.isEmpty else {
      return steps
    }
    steps.append(
      step(
        .quorum,
        reason: due.isEmpty
          ? "quorum of all masters not verified yet" : "agents need a verified quorum"))
    return steps + agentSteps(agents)
  }

  /// The first agent is the canary: the others begin once the leader lists it.
  ///
  /// Public agents come last.
  private func agentSteps(_ agents: [Situation]) -> [PlannedStep] {
    guard let canary = agents.first else { return [] }
    let privateJoins = agents.filter { $0.node.role == .agent }.map { StepID(.join, $0.node.name) }
    return agents.flatMap { situation -> [PlannedStep] in
      let node = situation.node
      let isCanary = node.name == canary.node.name
      return [
        step(
          .installAgent, node.name, reason: situation.install ?? "",
          requires: isCanary ? [] : [StepID(.join, canary.node.name)],
          after: node.role == .publicAgent ? privateJoins.filter { $0.node != node.name } : []),
        step(
          .join, node.name,
          reason: isCanary
            ? "canary: the other agents wait for it" : "must register with the leading master"),
      ]
    }
  }
}
