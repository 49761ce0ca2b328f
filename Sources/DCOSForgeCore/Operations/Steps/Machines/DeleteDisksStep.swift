import ForgeModel
import ForgePlanning
import ForgeSupport

/// A step that erases kept disks.
struct DeleteDisksStep: Step {
  let hypervisor: HypervisorSpec
  let disks: [VolumeID]
  let keptAgents: [VMMetadata]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    // The agents are marked gone first, because their recorded IDs are erased with the disks.
    let warnings = try await RecordedAgent.markGone(keptAgents, context).warnings
    try await context.machines.erase(disks.filter { $0.hypervisor == hypervisor.name }, of: nil)
    return .changed("erased \(disks.count.of("disk"))", warnings: warnings)
  }
}
