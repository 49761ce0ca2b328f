import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts

/// Ensures the libvirt network, with a fixed address for each node.
struct NetworkStep: Step {
  let hypervisor: HypervisorSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard let network = context.blueprint.network else {
      return .unchanged("using the host's bridge")
    }
    try await context.forge.hypervisors.named(hypervisor.name).ensureNetwork(network)
    return .changed("\(network.name) \(network.cidr), \(network.hosts.count) fixed addresses")
  }
}
