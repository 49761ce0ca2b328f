import ForgeDCOS
import ForgeModel
import ForgePlanning

/// Undoes a reimage that has not erased the agent's system disk yet.
struct ResumeAgentStep: Step {
  let agent: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let checkpoint = AgentCheckpoint(agent, context)
    // The pending state `recovery` is cleared before the agent is started, because the saved
    // checkpoint is outdated as soon as the agent runs.
    try await context.machines.updateMetadata(of: [agent]) { $0.pending.remove(.recovery) }
    try await checkpoint.discard()
    _ = try await StartStep(node: agent, appliesChanges: false).run(context)
    _ = try await ReachableStep(node: agent).waitForBoot(context.limited(to: context.limits.boot))
    try await checkpoint.resumeAgent()
    try await context.machines.updateMetadata(of: [agent]) { metadata in
      metadata.pending.remove(.reimage)
      if !metadata.pending.contains(.disks) { metadata.keptSerials = [] }
      if context.spec.dcos.version.drainsAgents { metadata.pending.insert(.reactivation) }
    }
    return .changed("runs on its system disk again")
  }
}
