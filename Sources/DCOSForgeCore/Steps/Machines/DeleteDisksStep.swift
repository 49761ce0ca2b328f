import ForgeModel
import ForgePlanning
import ForgeSupport

/// Erases kept disks.
struct DeleteDisksStep: Step {
  let hypervisor: HypervisorSpec
  let disks: [VolumeID]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    try await context.machines.erase(disks.filter { $0.hypervisor == hypervisor.name }, of: nil)
    return .changed("erased \(disks.count.of("disk"))")
  }
}
