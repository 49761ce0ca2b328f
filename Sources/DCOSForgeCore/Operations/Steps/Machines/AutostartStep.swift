import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

/// Sets whether the VMs on a hypervisor start with their host.
struct AutostartStep: Step {
  let hypervisor: HypervisorSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let isOn = hypervisor.autostart ?? false
    let host = try context.forge.hypervisors.named(hypervisor.name)
    // A VM whose first boot a power cut has interrupted must stay off, so that `up` recreates it.
    let vms = context.blueprint.identity.owned(among: try await host.domains())
      .filter { $0.record.autostarts != isOn && $0.metadata.hasAnswered }
    for vm in vms { try await host.setAutostart(isOn, uuid: vm.record.uuid) }
    let text = "\(isOn ? "enabled" : "disabled") for \(vms.count.of("VM"))"
    return vms.isEmpty ? .unchanged(text) : .changed(text)
  }
}
