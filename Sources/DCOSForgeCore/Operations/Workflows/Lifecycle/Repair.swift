package import ForgeEngine
import ForgeHealth
package import ForgeModel
package import ForgePlanning
import ForgePorts

/// The `repair` command, which fixes whatever it can in a cluster without losing the quorum.
package struct Repair: Sendable {
  /// The workflow for repairs of VMs. Other repairs copy its request with a different action.
  private(set) var workflow: Workflow
  /// The state in which the most recent problems were found.
  var observed: ObservedCluster?

  package init(
    _ wanted: WantedCluster, context: ForgeContext, usesPreparedLayer: Bool = true,
    replacesMissingDisks: Bool = false, allowsDowntime: Bool = false
  ) {
    let request = Request(
      .repair(), allowsDowntime: allowsDowntime, usesPreparedLayer: usesPreparedLayer,
      replacesMissingDisks: replacesMissingDisks)
    workflow = Workflow(request, wanted, context: context)
  }

  var wanted: WantedCluster { workflow.wanted }
  var context: ForgeContext { workflow.context }

  /// Finds and repairs the problems, and returns nil if there are none. `list` receives them at the
  /// start, and again before each round that repairs new ones.
  package func run(
    delegate: some RunDelegate, list: ([Problem]?) throws -> Void = { _ in }
  ) async throws -> RunReport? {
    var repair = self
    let found: [Problem]?
    do throws(ForgeError) {
      found = try await repair.findProblems()
    } catch {
      if let start = try await startRound(despite: error) {
        _ = try await PlanRunner(context, delegate).run(start)
      }
      throw error
    }
    try list(found)
    guard let found, !found.isEmpty else { return nil }
    return try await repair.run(found, delegate: delegate, list: list)
  }

  /// Returns the plan for the first round only, because later rounds depend on its outcome.
  package func plan() async throws(ForgeError) -> Plan {
    var repair = self
    let problems: [Problem]
    do throws(ForgeError) {
      problems = try await repair.findProblems(awaitingShutdowns: false) ?? []
    } catch {
      guard let start = try await startRound(despite: error) else { throw error }
      var plan = await start.closeConnections()
      plan.skipped = error
      return plan
    }
    let fresh = problems.filter { $0.resolution != .byHand }
    guard !fresh.isEmpty else { return Plan(steps: [], refusals: problems.map(refusal)) }
    let (round, repaired) = try await repair.nextRound(fresh, among: problems, nil)
    var plan = await round.closeConnections()
    plan.warnings += problems.filter { !repaired.contains($0) }.map {
      "not in this round: \($0.kind.rawValue) on \($0.node?.description ?? wanted.spec.name) "
        + "(\($0.resolution.rawValue))"
    }
    return plan
  }

  /// Prepares to start stopped VMs, the only possible repair while one of several hypervisors is
  /// unreachable. Returns nil for any other error, or if no VM needs starting.
  func startRound(despite error: ForgeError) async throws(ForgeError) -> PreparedRun? {
    guard error.needs(.startHypervisor), wanted.spec.hypervisors.count > 1 else { return nil }
    let start = try await prepare(.start)
    return start.plan.steps.isEmpty ? nil : start
  }

  /// Repairs and observes in turn until the cluster is healthy, and returns the last round's
  /// report. Each problem is tried once. Throws when only manual repairs remain.
  func run(
    _ first: [Problem], delegate: some RunDelegate, list: ([Problem]?) throws -> Void = { _ in }
  ) async throws -> RunReport {
    var repair = self
    var problems = first
    var tried: [Problem] = []
    var last = RunReport?.none
    var lastEnded = context.clock.now
    while true {
      let fresh = problems.filter { problem in
        problem.resolution != .byHand && !tried.contains(where: problem.isSame)
          && (last == nil || problem.kind != .unhealthy)
      }
      // A round that loses a volume has said so in its plan.
      let manual = problems.first {
        $0.resolution == .byHand
          && (last == nil || ![.unhealthy, .persistentVolumeLost].contains($0.kind))
      }
      if fresh.isEmpty {
        if manual?.next.first == .awaitStartup,
          context.clock.now.since(lastEnded) < wanted.spec.limits.health
        {
          do { try await context.clock.sleep(for: .seconds(15)) } catch { throw ForgeError.stopped }
          problems = try await repair.findProblems() ?? []
          continue
        }
        // A problem that seems to need a manual repair may still resolve itself once the nodes that
        // were just started are up.
        let isSettling = last?.awaitedHealth == false && manual?.kind.needsQuorum != false
        if let manual, !isSettling { throw refusal(manual) }
        if let last, !isSettling { return last }
      } else if last != nil {
        try list(fresh)
      }
      let (round, repaired) = try await repair.nextRound(fresh, among: problems, delegate)
      let report: RunReport
      do {
        report = try await PlanRunner(context, delegate).run(round)
      } catch let error as ForgeError {
        throw await repair.manualRefusal(for: error, besides: repaired) ?? error
      }
      // The SSH keys are reloaded, because a VM that was replaced has a new host key.
      if round.plan.commit != nil {
        repair.workflow.wanted.keys = try delegate.nextKeys(past: [:])
      }
      if let failure = report.records.compactMap(\.failure).first,
        let refusal = await repair.manualRefusal(for: failure, besides: repaired)
      {
        throw refusal
      }
      if report.status == .success, report.awaitedHealth, manual == nil { return report }
      guard report.status == .success || report.status == .timeout else { return report }
      if fresh.isEmpty, !report.awaitedHealth { return report }
      tried = tried + repaired
      last = report
      lastEnded = context.clock.now
      problems = try await repair.findProblems() ?? []
    }
  }

  private func nextRound(_ fresh: [Problem], among all: [Problem], _ delegate: (any RunDelegate)?)
    async throws(ForgeError) -> (PreparedRun, [Problem])
  {
    // Stopped VMs are started before clocks are repaired, because the time server may be one of
    // them.
    let stopped = fresh.filter { $0.resolution == .start }
    if !stopped.isEmpty, try await mustStartFirst(among: all),
      case let start = try await prepare(.start), !start.plan.steps.isEmpty
    {
      return (start, stopped)
    }
    let inside = fresh.filter(\.resolution.isInsideNode)
    if !inside.isEmpty {
      return (
        try await prepare(.insideNodes(inside, awaitsHealth: inside.count == all.count)), inside
      )
    }
    let rebooting = Set(fresh.filter { $0.resolution == .restart }.compactMap(\.node))
    return (try await prepare(.machines(rebooting: rebooting)).replacingBrokenVMs(delegate), fresh)
  }

  private func prepare(_ round: Request.RepairRound) async throws(ForgeError) -> PreparedRun {
    let request = workflow.request.with(action: .repair(round))
    return try await Workflow(request, wanted, context: context).prepare(reusing: observed)
  }

  /// Returns whether stopped VMs must start first, as a combined plan would be refused or time out.
  private func mustStartFirst(among problems: [Problem]) async throws(ForgeError) -> Bool {
    if problems.contains(where: { ![.start, .make].contains($0.resolution) }) { return true }
    return try await !workflow.prepare(reusing: observed).closeConnections().refusals.isEmpty
  }

  private func refusal(_ problem: Problem) -> ForgeError {
    ForgeError(
      .refused, "manual repair required", on: problem.node?.description ?? wanted.spec.name,
      observed: problem.seen, next: problem.next, disposition: .final)
  }
}

extension Problem {
  fileprivate func isSame(as other: Problem) -> Bool {
    kind == other.kind && node == other.node && resolution == other.resolution
  }
}

extension Problem.Kind {
  fileprivate var needsQuorum: Bool { self == .zooKeeperData || self == .replicatedLogLost }
}

extension RunReport {
  fileprivate var awaitedHealth: Bool { plan.steps.contains { $0.id.kind == .health } }
}
