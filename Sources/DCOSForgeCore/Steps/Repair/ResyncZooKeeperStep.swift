import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Empties a master's ZooKeeper while the others hold the quorum, and keeps its files.
struct ResyncZooKeeperStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    try await context.waitForMajority(without: master, before: "resync")
    let result = try await context.run(.resetZooKeeper, on: master, timeout: context.limits.quorum)
    return .changed(
      try MaintenanceReport(result, of: "resetting ZooKeeper", on: master.name).detail)
  }
}
