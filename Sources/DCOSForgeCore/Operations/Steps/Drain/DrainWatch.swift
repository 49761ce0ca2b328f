import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The loop in which an agent's drain looks at the workloads, and does what ``DrainLedger`` says.
struct DrainWatch {
  let agent: NodeName

  private static let killsAtOnce = 8

  func abandonment(_ context: StepContext) -> ForgeError? {
    context.drains.ledger.withLock(\.failedAgent).flatMap { $0 == agent ? nil : $0 }.map {
      ForgeError(
        .step, "stopped waiting: the run has failed on \($0)", on: "\(agent)",
        next: [.retry("fix that, then run the command again")], disposition: .final,
        code: .drainGaveUp)
    }
  }

  /// Polls until nothing is awaited. With `--allow-downtime`, a workload whose wait cannot end is
  /// given up and returned as a warning, and the others are still awaited.
  func callAsFunction(
    _ failure: String, _ context: StepContext,
    decide: (inout DrainLedger, [Workload]) -> DrainLedger.Verdict
  ) async throws(ForgeError) -> [String] {
    let allowsDowntime = context.blueprint.request.allowsDowntime
    let ledger = context.drains.ledger
    var seen = context.now
    var (progressed, hoped) = (seen, seen)
    var (status, warnings) = ("asking Marathon", [String]())
    var error = stopped("Marathon does not answer", "")
    var waits: [DrainLedger.Wait] = []
    return try await context.wait(timeout: error, maxInterval: .seconds(2)) {
      if let failure = abandonment(context) { return .failed(failure) }
      guard let listing = await context.drains.workloads(after: seen, context) else {
        return .pending(status, error)
      }
      seen = listing.requested
      switch listing.found {
      case .failure(let cause):
        guard cause.category != .interrupted else { return .failed(cause) }
        (status, waits) = ("Marathon does not answer", [])
        error = stopped(status, cause.observed)
        if allowsDowntime, !ledger.withLock(\.hasSeenWorkloads) {
          return .done(warnings + ["went on, although \(status)"])
        }
      case .success(let workloads):
        let verdict = ledger.withLock { decide(&$0, workloads) }
        let refusal = await kill(verdict.kills, context)
        if let refusal, refusal.category == .refused { return .failed(refusal) }
        waits = verdict.waits
        guard let wait = waits.min(by: { $0.prospect < $1.prospect }) else {
          return .done(warnings)
        }
        status = "\(wait.workload): \(wait.text)"
        error = stopped(
          "\(wait.workload) \(wait.failure ?? failure)",
          wait.text + (refusal.map { "\n\($0.observed)" } ?? ""))
        if verdict.hasProgressed || wait.prospect == .agent { progressed = context.now }
        // One workload may fail for as long as another that it needs is starting.
        if verdict.hasProgressed || waits.contains(where: { $0.prospect != .none }) {
          hoped = context.now
        }
      }
      guard
        context.now.since(progressed) >= context.limits.join
          || context.now.since(hoped) >= context.spec.dcos.version.stallLimit
      else { return .pending(status, error) }
      guard allowsDowntime else { return .failed(error) }
      let givenUp = ledger.withLock { $0.giveUp(waits.filter { $0.prospect != .agent }) }
      guard !givenUp.isEmpty else { return .done(warnings + ["went on, although \(status)"]) }
      warnings += givenUp.map { "gave up \($0.workload): \($0.text)" }
      (progressed, hoped) = (context.now, context.now)
      return .pending(status, error)
    }
  }

  /// Sends the kills, and returns the first error. The ledger repeats a kill that had no effect.
  private func kill(_ paths: [String], _ context: StepContext) async -> ForgeError? {
    let onlyDocker = context.drains.departures[agent]?.endsOnlyDocker == true
    let loss = Loss.Key(.interrupt, onlyDocker ? .containers : .tasks, of: agent)
    return await withTaskGroup(of: ForgeError?.self) { group in
      var first: ForgeError?
      for (index, path) in paths.enumerated() {
        if index >= Self.killsAtOnce, let error = await group.next() { first = first ?? error }
        group.addTask {
          do throws(ForgeError) {
            try await context.gate.incur([loss]) { () async throws(ForgeError) in
              try await context.mesos.kill(path)
            }
            return nil
          } catch {
            return error
          }
        }
      }
      return await group.reduce(first) { $0 ?? $1 }
    }
  }

  func stopped(_ summary: String, _ observed: String) -> ForgeError {
    ForgeError(
      .timeout, "stopped waiting: " + summary, on: "\(agent)", observed: observed,
      next: [
        .run("services", to: "see why, and how much room the agents have"),
        .retry("fix that, then run the command again"),
        .retry("if it may be down, go on", with: "--allow-downtime"),
      ], disposition: .final, code: .drainGaveUp)
  }
}
