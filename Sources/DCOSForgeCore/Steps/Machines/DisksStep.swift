import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Formats and mounts the data disks that a VM has, and grows its file systems.
struct DisksStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let mark = try await context.machines.vm(of: node).mark
    guard mark.pending.contains(.disks) else { return .unchanged("already set up") }
    let isReimaged = mark.pending.contains(.recovery)
    var detail = try await setUp(mark, updatingAgent: !isReimaged, context)
    if isReimaged {
      let checkpoint = try await AgentCheckpoint(node, context).restore(mark)
      if node.role.isAgent { detail += "; " + checkpoint }
    }
    try await context.machines.updateMarks(of: [node]) { mark in
      mark.pending.subtract([.disks, .newDisks])
      if node.role == .bootstrap { mark.pending.remove(.recovery) }
      mark.keptSerials = mark.isReimaging ? mark.keptSerials : []
    }
    return .changed(detail)
  }

  /// Returns what the node has done.
  func setUp(
    _ mark: OwnershipMark, updatingAgent: Bool, _ context: StepContext
  ) async throws(ForgeError) -> String {
    var setup = DiskSetup(mark.dataDisks, role: mark.role)
    (setup.kept, setup.updatesAgent) = (mark.keptSerials, updatingAgent)
    setup.replacesLost = mark.pending.contains(.newDisks)
    let result = try await context.run(
      .setUpDisks(setup), on: node, timeout: context.limits.prerequisites)
    return try MaintenanceReport(result, of: "setting up the disks", on: node.name).detail
  }
}
