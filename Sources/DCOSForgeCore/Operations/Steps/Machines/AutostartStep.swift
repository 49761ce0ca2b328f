import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that enables or disables libvirt's autostart for the cluster's VMs on a hypervisor.
struct AutostartStep: Step {
  let hypervisor: HypervisorSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let isOn = hypervisor.autostart ?? false
    let host = try context.forge.hypervisors.named(hypervisor.name)
    // VMs that have never been reachable are skipped. If a power cut interrupts a VM's first boot,
    // the VM must stay off so that `up` recreates it.
    let vms = context.blueprint.identity.owned(among: try await host.domains())
      .filter { $0.record.autostarts != isOn && $0.metadata.hasCompletedFirstBoot }
    for vm in vms { try await host.setAutostart(isOn, uuid: vm.record.uuid) }
    let text = "\(isOn ? "enabled" : "disabled") for \(vms.count.of("VM"))"
    return vms.isEmpty ? .unchanged(text) : .changed(text)
  }
}
