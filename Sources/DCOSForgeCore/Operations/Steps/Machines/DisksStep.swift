import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that formats and mounts a VM's data disks, and grows its file systems.
struct DisksStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let metadata = try await context.machines.vm(of: node).metadata
    guard metadata.awaitsDiskSetup else { return .unchanged("already set up") }
    let keepsDataDisks = metadata.isPastCheckpoint
    var detail = try await setUp(metadata, updatingAgent: !keepsDataDisks, context)
    if keepsDataDisks {
      let checkpoint = try await AgentCheckpoint(node, context).restore(metadata)
      if node.role.isAgent { detail += "; " + checkpoint }
    }
    try await context.machines.updateMetadata(of: [node]) { (metadata) throws(ForgeError) in
      try metadata.apply(.disksSetUp)
      // The bootstrap node has no cluster to rejoin.
      if node.role == .bootstrap { try metadata.apply(.recovered) }
    }
    return .changed(detail)
  }

  /// Sets up the disks, and returns the node's description of what it did.
  func setUp(
    _ metadata: VMMetadata, updatingAgent: Bool, _ context: StepContext
  ) async throws(ForgeError) -> String {
    var setup = DiskSetup(metadata.dataDisks, role: metadata.role)
    setup.kept = metadata.lifecycle.keptSerials
    setup.updatesAgent = updatingAgent
    setup.replacesLost = metadata.replacesLostDisks
    return try await context.run(setup, on: node, timeout: context.limits.prerequisites).detail
  }
}
