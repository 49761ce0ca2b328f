import ForgeModel
import ForgePlanning

/// Stores a migrated VM's metadata beside its disks, and marks their copies as superseded.
struct RecordMigrationStep: Step {
  let node: NodeSpec
  /// The hypervisors that have the copies.
  let hosts: [String]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let vm = try await context.machines.vm(of: node)
    guard !hosts.contains(vm.record.hypervisor) else { throw .stalePlan(on: node.name) }
    // The copies come last: until they are marked, a later run plans this step again.
    try await context.machines.storeMetadata(of: vm)
    for host in hosts {
      var copy = vm
      (copy.record.hypervisor, copy.mark.pending) = (host, [.superseded])
      try await context.machines.storeMetadata(of: copy)
    }
    return .changed("on \(vm.record.hypervisor); `dcosforge disks` lists its old disks")
  }
}
