import ForgeDCOS
package import ForgeModel

struct TrialPlanner {
  let request: Request
  let spec: ClusterSpec
  let owned: [VM]
  let nodeStates: [NodeState]
  let uninspected: Set<NodeName>
  let hasLostMajority: Bool
  let step: StepFactory

  /// The trial of the agents that this run installs, or that an earlier run left untested.
  func steps(beside health: PlannedStep) -> [PlannedStep] {
    let checks: [HealthComponent] = [.taskLaunch, .marathon]
    guard request.command.canRunStep(.trial), !mayHavePendingRestore,
      !checks.contains(where: { spec.ignoredChecks.contains($0.rawValue) })
    else { return [] }
    let agents = nodeStates.filter { nodeState in
      nodeState.node.role.isAgent && nodeState.drain == nil
        && (nodeState.installReason != nil
          || nodeState.vm.map { $0.metadata.awaitsInstallation || $0.metadata.has(.trial) } == true)
    }
    guard !agents.isEmpty else { return [] }
    var trial = step(
      .trial(agents: agents.map(\.node.name), excluded: uninspected),
      reason: "verify that a task runs on each new agent", requires: health.requires)
    trial.limit += LimitSpec.trialLimit * 2 * ((agents.count - 1) / LimitSpec.trialBatch)
    return [trial]
  }

  /// Whether a backup may still have to be restored. No trial task is then launched, because a new
  /// resource offer can make Marathon destroy persistent volumes that it does not know.
  private var mayHavePendingRestore: Bool {
    let mastersAreNew = nodeStates.allSatisfy { $0.node.role != .master || $0.installReason != nil }
    let agentsStay = nodeStates.contains { $0.node.role.isAgent && $0.installReason == nil }
    let hasOtherSystemDiskWipe = owned.contains {
      $0.metadata.isWipingSystemDisk && uninspected.contains($0.metadata.node)
    }
    return hasLostMajority || (mastersAreNew && agentsStay) || hasOtherSystemDiskWipe
  }
}

extension Plan {
  package var trialAgents: [NodeName] {
    for step in steps {
      if case .trial(let agents, _) = step.action { return agents }
    }
    return []
  }
}

extension LimitSpec {
  /// The most agents to test at once, because Marathon allows only 100 deployments.
  package static let trialBatch = 40
  /// The longest that the trial of one batch takes, even if every timeout expires.
  package static let trialLimit = Duration.seconds(600)
}
