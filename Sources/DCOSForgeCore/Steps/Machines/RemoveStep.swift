import ForgeClusterAccess
import ForgeModel
import ForgePlanning
import ForgeSupport

/// Removes a node's VM of an earlier generation, and erases the disks that the plan names.
///
/// The domain goes last: while its metadata exists, a later run knows that there is work left.
struct RemoveStep: Step {
  let node: NodeSpec
  let disks: [VolumeID]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    guard let vm = try await machines.findVM(of: node.name) else {
      guard !disks.isEmpty else { return .unchanged("the VM no longer exists") }
      try await machines.erase(disks, of: nil)
      return .changed("erased \(disks.count.of("disk"))")
    }
    guard vm.mark.generation < context.blueprint.generation(node), vm.mark.isCondemned else {
      throw .stalePlan("the VM was recreated after planning", on: node.name)
    }
    try await context.gate.powerOff(vm.record)
    guard !disks.isEmpty else {
      try await machines.undefineKeepingDisks(vm)
      return .changed("domain \(vm.record.name); its disks are kept")
    }
    try await machines.erase(disks, of: vm)
    try await context.gate.undefine(vm.record)
    return .changed("domain \(vm.record.name), \(disks.count.of("disk"))")
  }
}
