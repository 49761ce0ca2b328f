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
    let database = components.contains(.otherUnits) ? node?.databaseProblem : nil
    let problem =
      unhealthy?.evidence ?? database ?? (node?.zooKeeper == nil ? "ZooKeeper is not serving" : nil)
    return problem.map { "\(master.name): \($0)" }
  }
}

extension StepContext {
  /// Waits until a majority of the masters is healthy without this one; all others, if it is
  /// healthy itself, because its services may wait for all of them when they start again.
  func waitForMajority(without master: NodeSpec, before action: String) async throws(ForgeError) {
    let masters = spec.nodes(.master)
    try await waitForMasters(
      failure: "not safe to \(action): the other masters would not keep the quorum",
      on: master.name.description, advice: "repair them first (`dcosforge diagnose`)"
    ) { health in
      let problems = masters.filter { $0.name != master.name }.compactMap { other in
        health.problem(on: other, in: HealthComponent.quorum)
          ?? health.nodes.first { $0.node == other.name }?.databaseProblem.map {
            "\(other.name): \($0)"
          }
      }
      let healthy = masters.count - 1 - problems.count
      let isDown = health.problem(on: master, in: HealthComponent.quorum) != nil
      return healthy > masters.count / 2 && (isDown || problems.isEmpty)
        ? nil : problems.first ?? "there is no other master"
    }
  }

  /// ``waitForMajority(without:before:)`` for a master that has others; nothing for other nodes.
  func guardQuorum(without node: NodeSpec, before action: String) async throws(ForgeError) {
    guard node.role == .master, spec.nodes(.master).count > 1 else { return }
    try await waitForMajority(without: node, before: action)
  }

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
      return .pending(status, timeout(status, health.ignoreAdvice()))
    }
  }
}
