import ForgeClusterAccess
import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
internal import FoundationEssentials

/// The step of `drain`, which empties an agent and keeps it out of service. The record comes first,
/// so that `status` explains a closed agent whenever the run is killed.
struct KeepOutStep: Step {
  let agent: NodeSpec
  let reason: String?

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let earlier = try await context.drainRecord(of: agent)
    let now = Date(timeIntervalSince1970: Double(context.wallSeconds))
    let record = DrainRecord(
      since: earlier?.since ?? now.formatted(Date.ISO8601FormatStyle()),
      reason: reason ?? earlier?.reason ?? "")
    try await context.machines.updateMetadata(of: [agent]) { $0.drain = record }
    let drain = AgentDrain(agent: agent, holdsAgent: true, withdrawsRecord: earlier == nil)
    let outcome = try await drain.run(context)
    guard case .unchanged = outcome else { return outcome }
    // An agent that is down would take tasks as soon as it returns.
    var warnings = outcome.warnings
    if context.spec.dcos.version.honorsMaintenance, await context.listedAgents() != nil {
      try await context.updateMaintenanceWindow {
        $0.close(agent.address, hostname: $0.closed[agent.address] ?? "\(agent.address)")
      }
    } else if (try? await AgentMaintenance(agent: agent).hold(context)) == nil {
      warnings.append(
        "\(agent.name) could not be closed; once it and the masters run, repeat "
          + "\(dcosforge: ["drain", agent.name])")
    }
    return .changed("recorded; the agent does not respond", warnings: warnings)
  }
}
