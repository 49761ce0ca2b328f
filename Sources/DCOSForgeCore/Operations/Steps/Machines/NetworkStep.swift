import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts

/// A step that ensures that the libvirt network exists, with a fixed address for each node.
struct NetworkStep: Step {
  let hypervisor: HypervisorSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard let network = context.blueprint.network else {
      return .unchanged("using the host's bridge")
    }
    let host = try context.forge.hypervisors.named(hypervisor.name)
    // If a VM has lost its bridge, the network is recreated, because libvirt creates the bridge
    // only when the network starts.
    if context.blueprint.identity.owned(among: try await host.domains()).contains(where: {
      $0.record.lacksBridge && $0.record.interfaces.first?.bridge == network.bridge
    }) {
      try await host.removeNetwork(uuid: network.uuid)
    }
    try await host.ensureNetwork(network)
    return .changed("\(network.name) \(network.cidr), \(network.hosts.count) fixed addresses")
  }
}
