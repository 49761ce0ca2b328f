import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// A step that completes `wipe --keep-data-disks` once the agent is active and has its volumes.
struct RecoverAgentStep: Step {
  let agent: NodeSpec
  /// The IDs of the persistent volumes that the agent had before.
  let volumes: Set<String>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let metadata = try await context.machines.vm(of: agent).metadata
    let limited = context.limited(to: context.limits.join)
    _ = try await JoinStep(agent: agent).registeredState(limited)
    try await AgentMaintenance(agent: agent).reopen(limited)
    let found = try await context.mesos.state(of: agent).volumes.map(\.id)
    let missing = volumes.subtracting(found).sorted()
    guard missing.isEmpty else {
      throw ForgeError(
        .step, "has returned without \(missing.count.of("persistent volume"))",
        on: agent.name.description,
        observed: missing.joined(separator: ", ").shortened(to: 600).escaped,
        next: [
          .run(["logs", agent.name, "--component", "mesos-agent"], to: "find the cause"),
          .run("up", to: "if their frameworks have released them, finish the reimage"),
        ], disposition: .final)
    }
    // If the VM was resized, the agent's resources are updated, because the restored checkpoint has
    // the old disk sizes.
    if metadata.has(.rejoin) {
      _ = try await DisksStep(node: agent).setUp(metadata, updatingAgent: true, context)
    }
    _ = try await JoinStep(agent: agent).run(context.limited(to: context.limits.join))
    try await AgentCheckpoint(agent, context).discard()
    try await context.machines.record(.recovered, of: [agent])
    let warnings = try await AgentDrain(agent: agent).finish(context)
    return .changed("back with \(found.count.of("persistent volume"))", warnings: warnings)
  }
}
