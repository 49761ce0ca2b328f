import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that replaces ZooKeeper's partly written epoch files, and keeps its snapshots and logs.
struct RepairEpochStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed(try await context.repairZooKeeper(.repairEpochs, on: master))
  }
}

extension StepContext {
  /// Repairs a master's ZooKeeper, and returns what was done. It waits until ZooKeeper runs, so
  /// that the next round of `repair` does not consider it broken.
  func repairZooKeeper(_ repair: ZooKeeperRepair, on master: NodeSpec) async throws(ForgeError)
    -> String
  {
    let report: MaintenanceReport
    do {
      // Even a repair that fails may have restarted Exhibitor.
      defer { prompter.reset(master.name) }
      report = try await run(repair, on: master, timeout: limits.quorum)
    }
    try await waitForMasters(
      failure: "ZooKeeper did not start", on: master.name.description, note: report.detail,
      awaiting: []
    ) { health in
      health.nodes.contains { $0.node == master.name && $0.runsZooKeeper }
        ? nil : "ZooKeeper is starting"
    }
    return report.detail
  }
}
