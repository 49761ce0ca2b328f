import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A poll of the masters that steps share, because a hundred at once would overload them.
struct SharedPoll {
  fileprivate var isPolling = false
  fileprivate var passed: Moment?

  fileprivate mutating func claim() -> Bool {
    defer { isPolling = true }
    return !isPolling
  }
}

extension StepContext {
  func guardQuorum(without master: NodeSpec, before action: String) async throws(ForgeError) {
    let masters = spec.nodes(.master)
    guard master.role == .master, masters.count > 1 else { return }
    try await waitForMasters(
      failure: "not safe to \(action): the other masters would not keep the quorum",
      on: master.name.description, note: "repair them first",
      awaiting: masters.filter { $0.name != master.name }
    ) { health in
      QuorumGuard(masters, health: health).refusal(restarting: master.name, of: spec)?.observed
    }
  }

  /// Waits until the masters have a quorum, if the node is an agent.
  func guardAgent(_ agent: NodeSpec, before action: String) async throws(ForgeError) {
    guard agent.role.isAgent else { return }
    let began = now
    let context = limited(to: limits.quorum)
    while !agentGuard.withLock({ $0.claim() }) {
      do { try await forge.clock.sleep(for: .seconds(1)) } catch { throw .stopped }
    }
    defer { agentGuard.withLock { $0.isPolling = false } }
    if let passed = agentGuard.withLock(\.passed), passed > began { return }
    try await context.waitForMasters(
      failure: "not safe to \(action): the masters have no quorum", on: agent.name.description,
      note: "repair them first", awaiting: spec.nodes(.master)
    ) { $0.agentBlocker(of: spec) }
    agentGuard.withLock { $0.passed = now }
  }

  /// Polls the masters' health until `blocker` returns no reason to wait. A lasting fault in the
  /// `components` of a master in `awaiting` ends the wait early, so callers leave out a master that
  /// is about to be repaired or restarted.
  func waitForMasters(
    failure: String, on subject: String, note: String, awaiting: @autoclosure () -> [NodeSpec],
    in components: [HealthComponent] = HealthComponent.quorum,
    blocker: (ClusterHealth) async -> String?
  ) async throws(ForgeError) {
    let reader = healthReader(for: spec.nodes(.master))
    func timeout(_ status: String = "", _ more: String = "") -> ForgeError {
      ForgeError(
        .timeout, failure, on: subject, observed: status, next: [.run("diagnose")],
        note: note + more, disposition: .final
      )
    }
    var watch = faultWatch
    var reruns: [NodeName: Int] = [:]
    try await limited(to: limits.quorum).wait(timeout: timeout()) { () -> PollResult<Void> in
      let health = await reader.read()
      guard let status = await blocker(health) else { return .done(()) }
      promptMasters()
      await rerunFailedServices(health, &reruns)
      let unhealthy = awaiting().filter { health.problem(on: $0, in: components) != nil }.map(
        \.name)
      let failing = health.causes.filter { unhealthy.contains($0.node) }
      return await watch.pending(
        status, timeout(status, health.ignoreAdvice()), failing: failing, in: health)
    }
  }

  /// Runs again the timers' services that failed, once nothing else is wrong.
  /// They fail while a run has ZooKeeper or a master down, and would keep DC/OS's own checks
  /// failing until their timer next fires, which may be ten minutes or a day away.
  func rerunFailedServices(_ health: ClusterHealth, _ reruns: inout [NodeName: Int]) async {
    guard health.firstCause?.component == .otherUnits else { return }
    let rerunLimit = 3
    for node in health.nodes where reruns[node.node, default: 0] < rerunLimit {
      let failed = node.units.repeatableRuns
      guard let check = node[.otherUnits], check.waitsOn == nil,
        check.unit.map(failed.contains) == true, let target = spec.node(node.node)
      else { continue }
      reruns[node.node, default: 0] += 1
      _ = try? await run(RerunUnitsRequest(failed), on: target, timeout: limits.answer)
    }
  }
}
