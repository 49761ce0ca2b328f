import ForgeDCOS
import ForgeModel
import ForgePlanning

/// A step that cancels a reimage before the system disk is erased, and starts the agent again.
struct ResumeAgentStep: Step {
  let agent: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let checkpoint = AgentCheckpoint(agent, context)
    // Before the agent is started, clear the metadata flag that asks for its saved Mesos checkpoint
    // to be restored, because that checkpoint is outdated as soon as the agent runs.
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
