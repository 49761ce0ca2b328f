import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
import ForgeModel

extension HealthComponent {
  /// The components that make a master part of a quorum; an upgrade checks them even if the cluster
  /// file ignores them.
  static let quorum: [HealthComponent] = [.exhibitor, .mesosMaster]
}

extension ClusterHealth {
  /// The first problem of these components on a master, or of its ZooKeeper; nil if there is none.
  func problem(on master: NodeSpec, in components: [HealthComponent]) -> String? {
    let node = nodes.first { $0.node == master.name }
    let unhealthy = components.compactMap { node?[$0] }.first {
      !(HealthComponent.quorum.contains($0.component) ? $0.found : $0.state).isGood
    }
    // CockroachDB and etcd have quorums too, which cannot be ignored either.
    let database = components.contains(.otherUnits) ? node?.stoppedDatabase : nil
    let problem =
      unhealthy?.evidence ?? database.map { "\($0) is not active" }
      ?? (node?.zooKeeper == nil ? "ZooKeeper is not serving" : nil)
    return problem.map { "\(master.name): \($0)" }
  }
}

extension StepContext {
  /// Polls the masters' health for `limits.quorum` at most, until `blocker` returns nil.
  func waitForMasters(
    failure: String, on subject: String, advice: String, blocker: (ClusterHealth) async -> String?
  ) async throws(ForgeError) {
    let reader = healthReader(for: spec.nodes(.master))
    func timeout(_ status: String = "", _ more: String = "") -> ForgeError {
      ForgeError(
        .timeout, failure, on: subject, observed: status, advice: advice + more, disposition: .final
      )
    }
    try await limited(to: limits.quorum).wait(timeout: timeout()) { () -> PollResult<Void> in
      let health = await reader.read()
      guard let status = await blocker(health) else { return .done(()) }
      return .pending(status, timeout(status, health.ignoreAdvice(except: HealthComponent.quorum)))
    }
  }
}
