import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSteps
import ForgeSupport

/// A wait until a cluster reaches a given state of health.
package struct Wait: Sendable {
  package enum Goal: String, CaseIterable, Sendable {
    case healthy
    /// The state in which ZooKeeper serves on every master, with exactly one leader.
    case quorum
    case masters
    case agents
    /// The state in which every app, pod and service has all its members ready.
    case apps
  }

  private let reader: HealthReader
  /// Whether the caller holds the lease, so that nobody can install a node meanwhile.
  private var holdsLock: Bool { prompter != nil }
  private var prompter: Prompter?

  /// Creates a wait in which each node has `deadline` to respond to one poll.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, deadline: Duration? = nil
  ) {
    reader = HealthReader(spec, keys: keys, context: context, nodeTimeout: deadline)
  }

  /// Waits until a cluster is healthy whose VMs the caller has just booted, and prompts DC/OS
  /// meanwhile. The caller must hold the lease.
  func untilStarted(within timeout: Duration, seen: @escaping @Sendable (String) -> Void)
    async throws(ForgeError) -> ClusterHealth
  {
    let spec = reader.spec
    let situation = StartupPrompt.Situation(
      masters: spec.nodes(.master).count, isNewEnsemble: false,
      startsAllAgents: spec.nodes.allSatisfy { $0.existing == nil })
    let prompter = Prompter(
      spec, in: situation, forge: reader.context, connections: reader.connections)
    var wait = self
    wait.prompter = prompter
    async let _ = prompter.run()
    return try await wait.until(.healthy, within: timeout, seen: seen)
  }

  /// Polls until the goal is reached or, if `nodes` are given, until they are healthy. `seen`
  /// receives the status whenever it changes, and every minute. A `timeout` of zero allows one
  /// reading.
  package func until(
    _ goal: Goal, of nodes: [NodeSpec] = [], within timeout: Duration,
    seen: @escaping @Sendable (String) -> Void
  ) async throws(ForgeError) -> ClusterHealth {
    let clock = reader.context.clock
    let deadline = clock.now.advanced(by: timeout)
    let expiry = ForgeError(
      .timeout, "timed out after \(timeout.brief) waiting for condition \(goal.rawValue)",
      observed: "the cluster has not answered", next: [.run("diagnose", to: "find the cause")],
      disposition: .final)
    guard timeout > .zero else { return try await poll(goal, of: nodes, deadline, expiry, seen) }
    return try await withDeadline(deadline, on: clock, expired: { expiry }) {
      () async throws(ForgeError) in try await poll(goal, of: nodes, deadline, expiry, seen)
    }
  }

  private func poll(
    _ goal: Goal, of nodes: [NodeSpec], _ deadline: Moment, _ expiry: ForgeError,
    _ seen: (String) -> Void
  ) async throws(ForgeError) -> ClusterHealth {
    let context = reader.context
    var shown = (status: "", at: context.clock.now)
    // A short wait polls at a fixed interval, as pausing for as long as a slow reading took would
    // end it early.
    let isShort = deadline.since(shown.at) < .seconds(60)
    let interval: PollInterval =
      if prompter != nil {
        .backoff(from: .milliseconds(500), upTo: .seconds(5))
      } else {
        isShort ? .fixed(.seconds(3)) : .atLeast(.seconds(3))
      }
    return try await reader.connections.closing { () async throws(ForgeError) in
      var watch = FaultWatch(reader.spec, connections: reader.connections, clock: context.clock)
      return try await context.poll(
        until: deadline, every: interval,
        { () async throws(ForgeError) in
          var health = await reader.read()
          if goal == .apps {
            var asked = reader.spec
            asked.ignoredChecks.removeAll { $0 == HealthComponent.marathon.rawValue }
            await reader.addWorkloads(of: asked, to: &health, probesPorts: true)
          }
          guard !Task.isCancelled else { throw .stopped }
          guard let status = Self.unmetReason(goal, of: nodes, in: health) else {
            return .done(health)
          }
          let starting = health.nodes.lazy.filter { !$0.state.isGood }
          prompter?.promptMasters(
            and: starting.compactMap { reader.spec.node($0.node) }, for: StepID(.health))
          if status != shown.status || context.clock.now.since(shown.at) >= .seconds(60) {
            shown = (status, context.clock.now)
            seen(status)
          }
          let failing = (goal == .apps ? [] : health.causes).filter { cause in
            nodes.isEmpty
              ? goal == .healthy || (goal == .agents) == (cause.component == .mesosAgent)
              : nodes.contains { $0.name == cause.node }
          }
          var error = expiry
          error.observed = status
          error.next = (health.obstacle?.next ?? []) + error.next
          error.next = (health.workloads?.first { $0.cause != nil }?.next ?? []) + error.next
          if ![.quorum, .apps].contains(goal) {
            error.note = String(health.ignoreAdvice().trimmingPrefix("; "))
          }
          return await watch.pending(
            status, error, failing: failing, in: holdsLock ? health : nil)
        })
    }
  }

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
    case .apps:
      guard let short = health.workloads?.compactMap(\.shortage) else {
        return health.workloadsError ?? health.summary
      }
      return short.first.map {
        "\($0.subject) \($0.summary)" + (short.count > 1 ? " (and \(short.count - 1) more)" : "")
      }
    case .quorum:
      let serving = masters.count { $0.zooKeeper != nil }
      let leaders = masters.count(where: \.leadsZooKeeper)
      return serving == masters.count && leaders == 1
        ? nil : "ZooKeeper: \(health.zooKeeperSummary)"
    }
  }
}
