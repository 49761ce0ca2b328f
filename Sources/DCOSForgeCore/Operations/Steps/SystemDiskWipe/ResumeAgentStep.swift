import ForgeDCOS
import ForgeModel
import ForgePlanning

/// A step that cancels a system disk wipe before the system disk is erased, and starts the agent
/// again.
struct ResumeAgentStep: Step {
  let agent: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let checkpoint = AgentCheckpoint(agent, context)
    // The saved checkpoint is outdated as soon as the agent runs.
    try await context.machines.record(.checkpointDiscarded, of: [agent])
    try await checkpoint.discard()
    _ = try await StartStep(node: agent, appliesChanges: false).run(context)
    _ = try await ReachableStep(node: agent).waitForBoot(context.limited(to: context.limits.boot))
    try await checkpoint.resumeAgent()
    try await context.machines.updateMetadata(of: [agent]) { (metadata) throws(ForgeError) in
      try metadata.apply(.systemDiskWipeCanceled)
      if context.spec.dcos.version.honorsMaintenance { try metadata.apply(.drained) }
    }
    return .changed("runs on its system disk again")
  }
}
