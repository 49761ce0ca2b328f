import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that applies `network.resolvers` to a running VM. DC/OS's own resolvers change only with
/// an upgrade.
struct ResolversStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let blueprint = context.blueprint
    let report = try await context.run(
      ResolversRequest(context.spec.network.guestResolvers), on: node, timeout: context.limits.boot)
    try await context.machines.updateMetadata(of: [node]) { blueprint.record(.resolvers, in: &$0) }
    return .changed(
      "resolvers \(blueprint.resolverList)",
      warnings: report.servers.isEmpty
        ? ["unknown network configuration: set them there too, or a reboot may undo this"] : [])
  }
}
