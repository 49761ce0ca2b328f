import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// A step that sets a node's clock from its time source. A node that serves time to the others and
/// has no source itself gets the workstation's time.
struct StepClockStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let settings = context.blueprint.timeSettings(node)
    let hasNoSource = settings.clientNetwork != nil && settings.servers.isEmpty
    _ = try await context.connections.connection(to: node)
    let time = hasNoSource ? context.forge.clock.wallMilliseconds / 1000 : nil
    let report = try await context.run(
      StepClockRequest(to: time), on: node, timeout: context.limits.timeSync)
    return .changed(report.detail)
  }
}
