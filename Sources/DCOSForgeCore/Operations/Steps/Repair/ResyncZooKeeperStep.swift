import ForgeDCOS
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// A step that moves a master's ZooKeeper data aside while the others have a quorum, so that it
/// resynchronizes from them.
struct ResyncZooKeeperStep: Step {
  let master: NodeSpec
  /// Whether to wait for the other masters' quorum, which is false if they need this master.
  let awaitsQuorum: Bool

  /// The time in which an intact ZooKeeper responds after Exhibitor leaves its "latent" state.
  private static let loadTime = Duration.seconds(20)

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    // Only ZooKeeper's health is checked, because in many DC/OS versions the other services wait
    // for this master.
    var isPartitioned = false
    var hasRecovered = false
    var loaded = context.now
    do throws(ForgeError) {
      try await context.waitForMasters(
        failure: "not safe to resync: the other masters have no quorum",
        on: master.name.description, note: "repair them first",
        awaiting: context.spec.nodes(.master).filter { $0.name != master.name }
      ) { health in
        let own = health.nodes.first { $0.node == master.name }
        hasRecovered = own?.runsZooKeeper == true
        if hasRecovered { return nil }
        guard let check = own?[.exhibitor], check.found == .fail else {
          return "\(master.name) could not be queried"
        }
        if check.isStarting { loaded = context.now.advanced(by: Self.loadTime) }
        guard context.now >= loaded else { return "ZooKeeper is starting" }
        let others = health.nodes.filter { $0.node != master.name }
        let serving = others.count { $0.zooKeeper != nil }
        let running = others.count(where: \.runsZooKeeper)
        isPartitioned = running > health.nodes.count / 2
        let isSafe = awaitsQuorum ? serving > health.nodes.count / 2 : running > 0
        return isSafe ? nil : "\(serving) of \(health.nodes.count) masters are serving"
      }
    } catch {
      // The usual advice to run `diagnose` is replaced, because `diagnose` would name only this
      // master and lead back to this step.
      guard error.category == .timeout, isPartitioned else { throw error }
      throw ForgeError(
        .timeout, error.summary, on: error.subject,
        observed: "a majority runs ZooKeeper, but elects no leader",
        next: KnownFaults.named("ports-silent")?.next ?? error.next, disposition: .final)
    }
    guard !hasRecovered else { return .unchanged("ZooKeeper has loaded its data") }
    return .changed(try await context.repairZooKeeper(.reset, on: master))
  }
}
