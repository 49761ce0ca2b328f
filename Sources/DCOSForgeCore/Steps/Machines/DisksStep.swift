import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Formats and mounts the data disks that a VM has, and grows its file systems.
struct DisksStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let mark = try await context.machines.vm(of: node).mark
    guard mark.pending.contains(.disks) else { return .unchanged("already set up") }
    let result = try await context.run(
      .setUpDisks(DiskSetup(mark.dataDisks, role: mark.role)), on: node,
      timeout: context.limits.prerequisites)
    let report = try MaintenanceReport(result, of: "setting up the disks", on: node.name)
    try await context.machines.updateMarks(of: [node]) { $0.pending.remove(.disks) }
    return .changed(report.detail)
  }
}
