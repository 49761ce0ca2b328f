import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that restarts the units that still run with an earlier proxy or CA certificates.
struct RestartServicesStep: Step {
  let node: NodeSpec
  /// The units whose restart the plan has shown.
  let units: [String]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let due = try await staleUnits(context)
    guard !due.isEmpty else { return .unchanged("already restarted") }
    if node.role.isAgent { try await context.guardAgent(node, before: "restart its services") }
    let drain =
      node.role.isAgent && due.contains(Preparation.dockerUnit) ? AgentDrain(agent: node) : nil
    var warnings = try await drain?.run(context).warnings ?? []
    _ = try await context.run(RestartUnitsRequest(due), on: node, timeout: context.limits.install)
    if drain != nil { _ = try await ReactivateStep(agent: node).run(context) }
    if let unit = try await staleUnits(context).first {
      throw ForgeError(
        .step, "\(unit) has restarted with another proxy than proxy.url", on: node.name.description,
        next: [.external(.fixNode, "remove what overrides HTTPS_PROXY or NO_PROXY in its unit")],
        note: "no further node was changed", disposition: .final)
    }
    if node.role.isAgent {
      _ = try await JoinStep(agent: node).run(context.limited(to: context.limits.join))
    }
    warnings += try await drain?.finish(context) ?? []
    return .changed("restarted \(due.joined(separator: ", "))", warnings: warnings)
  }

  private func staleUnits(_ context: StepContext) async throws(ForgeError) -> [String] {
    try await context.facts(of: node).staleUnits.filter(units.contains)
  }
}
