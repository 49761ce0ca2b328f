import ForgeClusterAccess
import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that marks gone the agents whose disks the run erases, so that frameworks release their
/// persistent volumes. ``LostVolumes`` tells Marathon too where that is not enough.
struct MarkGoneStep: Step {
  let node: NodeName
  let agents: [FormerAgent]
  /// Whether the disks are erased right after this, and not in the step `erase-disks`.
  var erasesNow = false

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    for agent in agents where agent.metadata.isPendingReplacement {
      try await record(agent, context)
    }
    var outcomes: [StepOutcome] = []
    for agent in agents where agent.ownsAddress {
      outcomes.append(try await markGone(agent.metadata, context))
    }
    let others = agents.filter { !$0.ownsAddress }.map(\.metadata)
    if !others.isEmpty {
      outcomes.append(try await RecordedAgent.markGone(others, erasesNow: erasesNow, context))
    }
    guard outcomes.count != 1 else { return outcomes[0] }
    let warnings = outcomes.flatMap(\.warnings)
    let isChanged = outcomes.contains { if case .changed = $0 { true } else { false } }
    return isChanged
      ? .changed("marked gone", warnings: warnings)
      : .unchanged("not marked gone", warnings: warnings)
  }

  /// Records that the agent is gone, so that `wipe --undo` knows it cannot rejoin.
  private func record(_ agent: FormerAgent, _ context: StepContext) async throws(ForgeError) {
    var metadata = agent.metadata
    try metadata.apply(.markedGone)
    guard
      try await context.machines.findVM(of: metadata.node)?.metadata.generation
        == metadata.generation
    else { return try await context.machines.writer.storeCopy(metadata, on: agent.hypervisor) }
    let node = NodeSpec(name: metadata.node, role: metadata.role, address: metadata.address)
    try await context.machines.record(.markedGone, of: [node])
  }

  private func markGone(
    _ metadata: VMMetadata, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    var entry: AgentsReport.Agent?
    func run(_ context: StepContext) async throws(ForgeError) {
      try await DrainStep(agent: node).runTransition(metadata, context, isRunning: false) {
        listed in
        guard let listed else { return .finish }
        entry = listed
        return .send(.markGone(agent: listed.id))
      }
    }
    do throws(ForgeError) {
      try await run(context)
    } catch  where error.category == .interrupted && entry != nil {
      // Marking an agent gone cannot be taken back, so finish it despite the interruption.
      try await run(context.ignoringStop)
    }
    // The maintenance window would keep tasks off the next agent at this address.
    let version = context.spec.dcos.version
    if version.honorsMaintenance, !version.drainsAgents, metadata.drain == nil {
      try await context.updateMaintenanceWindow { $0.closed[metadata.address] = nil }
    }
    guard let entry else {
      return try await RecordedAgent(metadata: metadata, erasesNow: erasesNow).markGone(context)
    }
    return try await LostVolumes(node: node, address: metadata.address, agentID: entry.id)
      .release(listedAs: entry, context)
  }
}
