import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgePorts
import ForgeSupport

/// Waits until a cluster reaches a given state of health.
package struct Wait: Sendable {
  package enum Goal: String, CaseIterable, Sendable {
    /// Every check on every node passes.
    case healthy
    /// ZooKeeper is serving on every master, and there is exactly one leader.
    case quorum
    /// Every check on every master passes.
    case masters
    /// Every check on every agent passes.
    case agents
  }

  private let reader: HealthReader
  /// Whether the caller holds the cluster's lock, so that nobody can install a node meanwhile.
  var holdsLock = false

  /// Prepares to poll the cluster's health.
  ///
  /// `deadline` is how long each node may take to respond to one poll.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, deadline: Duration? = nil
  ) {
    reader = HealthReader(spec, keys: keys, context: context, nodeTimeout: deadline)
  }

  /// Polls until the goal is reached, or until all of `nodes` are healthy if any are given, and
  /// returns the last health reading.
  ///
  /// `seen` receives the status text whenever it changes. Throws an error of category `timeout`
  /// that contains the last status.
  package func until(
    _ goal: Goal, of nodes: [NodeSpec] = [], within timeout: Duration, seen: (String) -> Void
  ) async throws(ForgeError) -> ClusterHealth {
    let context = reader.context
    let deadline = context.clock.now.advanced(by: timeout)
    return try await reader.connections.closing { () async throws(ForgeError) in
      var watch = FaultWatch(reader.spec, connections: reader.connections, clock: context.clock)
      return try await context.poll(
        until: deadline, every: .atLeast(.seconds(3)), onChange: { status, _ in seen(status) },
        {
          let health = await reader.read()
          guard let status = Self.unmetReason(goal, of: nodes, in: health) else {
            return .done(health)
          }
          let failing = health.causes.filter { cause in
            nodes.isEmpty
              ? goal == .healthy || (goal == .agents) == (cause.component == .mesosAgent)
              : nodes.contains { $0.name == cause.node }
          }
          return await watch.pending(
            status,
            ForgeError(
              .timeout, "timed out after \(timeout.brief) waiting for condition \(goal.rawValue)",
              observed: status, next: health.obstacle?.next ?? [],
              advice: "`dcosforge diagnose` explains the root cause"
                + (goal == .quorum ? "" : health.ignoreAdvice()), disposition: .final),
            failing: failing, in: holdsLock ? health : nil)
        })
    }
  }

  /// Returns the reason why the goal is not reached yet, or nil if it is reached.
  private static func unmetReason(
    _ goal: Goal, of selected: [NodeSpec], in health: ClusterHealth
  ) -> String? {
    if health.obstacle != nil, selected.isEmpty, goal == .quorum { return health.summary }
    func unhealthy(_ nodes: [NodeHealth]) -> String? {
      let names = nodes.filter { !$0.state.isGood }.map(\.node.description)
      return names.isEmpty ? nil : "\(names.joined(separator: ", ")) unhealthy; \(health.summary)"
    }
    if !selected.isEmpty {
      let names = Set(selected.map(\.name))
      return unhealthy(health.nodes.filter { names.contains($0.node) })
    }
    let masters = health.nodes.filter { $0.role == .master }
    switch goal {
    case .healthy: return health.isHealthy ? nil : health.summary
    case .masters: return unhealthy(masters)
    case .agents: return unhealthy(health.nodes.filter(\.role.isAgent))
    case .quorum:
      let serving = masters.count { $0.zooKeeper != nil }
      let leaders = masters.count(where: \.leadsZooKeeper)
      return serving == masters.count && leaders == 1
        ? nil : "ZooKeeper: \(health.zooKeeperSummary)"
    }
  }
}
