import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
internal import FoundationEssentials

/// The step of `drain`, which empties an agent and keeps it out of service. The record comes first,
/// so that `status` explains a closed agent whenever the run is killed, and is finished last.
struct KeepOutStep: Step {
  let agent: NodeSpec
  let reason: String?

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let earlier = try await context.drainRecord(of: agent)
    let now = Date(timeIntervalSince1970: Double(context.wallSeconds))
    let record = DrainRecord(
      since: earlier?.since ?? now.formatted(Date.ISO8601FormatStyle()),
      reason: reason ?? earlier?.reason ?? "", isFinished: false)
    try await context.machines.record(.keptOut(record), of: [agent])
    let drain = AgentDrain(agent: agent, holdsAgent: true, withdrawsRecord: earlier == nil)
    let outcome = try await drain.run(context)
    var result = outcome
    if case .unchanged = outcome {
      let text = "recorded; the agent does not respond"
      guard try await closeSilentAgent(context) else {
        let warning =
          "\(agent.name) could not be closed; once it and the masters run, repeat "
          + "\(dcosforge: ["drain", agent.name])"
        return .changed(text, warnings: outcome.warnings + [warning])
      }
      result = .changed(text, warnings: outcome.warnings)
      // A warning says that replicas were not moved, and they outlive the Mesos agent.
      if !outcome.warnings.isEmpty { return result }
    }
    try await context.machines.record(.emptied, of: [agent])
    return result
  }

  /// Closes an agent that is down, which would take tasks as soon as it returns.
  private func closeSilentAgent(_ context: StepContext) async throws(ForgeError) -> Bool {
    guard context.spec.dcos.version.honorsMaintenance, await context.listedAgents() != nil else {
      return (try? await AgentMaintenance(agent: agent).hold(context)) != nil
    }
    try await context.updateMaintenanceWindow {
      $0.close(agent.address, hostname: $0.closed[agent.address] ?? "\(agent.address)")
    }
    return true
  }
}
