import ForgeClusterAccess
import ForgeModel
import ForgePlanning

/// A step that stores a migrated VM's metadata, and marks its old disk copies as superseded.
struct RecordMigrationStep: Step {
  let node: NodeSpec
  /// The hypervisors with outdated copies of the VM's disks.
  let hosts: [String]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let vm = try await context.machines.vm(of: node)
    guard !hosts.contains(vm.record.hypervisor) else { throw .stalePlan(on: node.name) }
    // The old disk copies are marked as superseded last, because a later run plans this step again
    // as long as they are unmarked.
    try await context.machines.writer.storeCopy(vm.metadata, on: vm.record.hypervisor)
    var warnings: [String] = []
    for host in hosts {
      var disk = context.blueprint.identity.disks(of: vm)[0].id
      disk.hypervisor = host
      if let refusal = try await context.gate.sharedPoolRefusal(disk) {
        warnings.append("\(disk.name) on \(host) is not marked as outdated: it \(refusal.summary)")
        continue
      }
      var copy = vm.metadata
      try copy.apply(.superseded)
      try await context.machines.writer.storeCopy(copy, on: host)
    }
    let hint = warnings.isEmpty ? "; \(dcosforge: "disks") lists its old disks" : ""
    return .changed("on \(vm.record.hypervisor)" + hint, warnings: warnings)
  }
}
