import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Empties a master's ZooKeeper while the others hold the quorum, and keeps its files.
struct ResyncZooKeeperStep: Step {
  let master: NodeSpec
  /// False if it is needed for that quorum.
  let awaitsQuorum: Bool

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    // Only ZooKeeper counts: on many DC/OS versions, the other services wait for this master.
    var isPartitioned = false
    do throws(ForgeError) {
      try await context.waitForMasters(
        failure: "not safe to resync: the other masters have no quorum",
        on: master.name.description, advice: "repair them first"
      ) { health in
        let others = health.nodes.filter { $0.node != master.name }
        let (serving, running) = (
          others.count { $0.zooKeeper != nil }, others.count(where: \.runsZooKeeper)
        )
        isPartitioned = running > health.nodes.count / 2
        let isSafe = awaitsQuorum ? serving > health.nodes.count / 2 : running > 0
        return isSafe ? nil : "\(serving) of \(health.nodes.count) masters are serving"
      }
    } catch {
      // `diagnose` would name only this master, and lead back here.
      guard error.category == .timeout, isPartitioned else { throw error }
      throw ForgeError(
        .timeout, error.summary, on: error.subject,
        observed: "a majority runs ZooKeeper, but elects no leader",
        next: KnownFaults.named("ports-silent")?.next ?? error.next, disposition: .final)
    }
    let result = try await context.run(.resetZooKeeper, on: master, timeout: context.limits.quorum)
    let report = try MaintenanceReport(result, of: "resetting ZooKeeper", on: master.name)
    // The next round of `repair` must not take it for broken.
    try await context.waitForMasters(
      failure: "ZooKeeper did not start", on: master.name.description, advice: report.detail
    ) { health in
      health.nodes.contains { $0.node == master.name && $0.runsZooKeeper }
        ? nil : "ZooKeeper is starting"
    }
    return .changed(report.detail)
  }
}
