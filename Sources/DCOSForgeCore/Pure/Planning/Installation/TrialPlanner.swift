import ForgeDCOS
package import ForgeModel

/// The task that ends the installation of agents.
struct TrialPlanner {
  let request: Request
  let spec: ClusterSpec
  let owned: [VM]
  let nodeStates: [NodeState]
  let unasked: Set<NodeName>
  let hasLostMajority: Bool
  let step: StepFactory

  /// For the agents that this run installs, or that a failed or interrupted one left untested.
  var steps: [PlannedStep] {
    let checks: [HealthComponent] = [.taskLaunch, .marathon]
    guard request.command.may(.trial), !mayAwaitRestore,
      !checks.contains(where: { spec.ignoredChecks.contains($0.rawValue) })
    else { return [] }
    let agents = nodeStates.filter { nodeState in
      let pending = nodeState.vm?.metadata.pending ?? []
      return nodeState.node.role.isAgent
        && (nodeState.install != nil || !pending.isDisjoint(with: [.installation, .trial]))
    }
    guard !agents.isEmpty else { return [] }
    var trial = step(.trial, reason: "verify that a task runs on each new agent")
    trial.limit += LimitSpec.trialLimit * ((agents.count - 1) / LimitSpec.trialBatch)
    return [trial.with(.trial(agents: agents.map(\.node.name), excluded: unasked))]
  }

  /// An offer can make Marathon destroy the volumes that its data lack.
  private var mayAwaitRestore: Bool {
    let mastersAreNew = nodeStates.allSatisfy { $0.node.role != .master || $0.install != nil }
    let agentsStay = nodeStates.contains { $0.node.role.isAgent && $0.install == nil }
    let isFenced = owned.contains { $0.metadata.isReimaging && unasked.contains($0.metadata.node) }
    return hasLostMajority || mastersAreNew && agentsStay || isFenced
  }
}

extension Plan {
  package var trialAgents: [NodeName] {
    for step in steps {
      if case .trial(let agents, _)? = step.arguments { return agents }
    }
    return []
  }
}

extension LimitSpec {
  /// Agents at a time; Marathon allows 100 deployments.
  package static let trialBatch = 40
  /// The longest that one batch takes, with every timeout used up.
  package static let trialLimit = Duration.seconds(600)
}
