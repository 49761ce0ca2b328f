import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The outcome of a run's `health` step, for the `trial` step that runs beside it.
final class HealthOutcome: Sendable {
  /// A signal that is raised when the step fails, or the run is stopped.
  let stop: StopSignal
  private let result = Locked<Result<Moment, ForgeError>?>(nil)
  private let forge: ForgeContext

  init(_ forge: ForgeContext) {
    self.forge = forge
    stop = StopSignal(alsoRaisedBy: forge.stop)
  }

  /// The moment at which the step passed or its error, once it has ended.
  var value: Result<Moment, ForgeError>? { result.withLock(\.self) }

  func end(with error: ForgeError?) {
    result.withLock { $0 = error.map { .failure($0) } ?? .success(forge.clock.now) }
    if error != nil { stop.raise() }
    forge.nudge.send(at: forge.clock.now)
  }
}

/// A step that runs a trial task on each new agent. An agent that fails stays marked in its VM's
/// metadata, so the next `up` tests it again.
///
/// It starts together with the `health` step, and ends after it. Only a trial on a healthy cluster
/// counts against an agent, so those that did not pass are tested again.
struct TrialStep: Step {
  let agents: [NodeSpec]
  let health: HealthStep
  let healthOutcome: HealthOutcome

  /// The age of the verdict after which health is checked again, as a node failure may have delayed
  /// the trial.
  private static let healthVerdictLifetime = Duration.seconds(45)
  private static let maximumShownAgents = 5

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    var forge = context.forge
    forge.stop = healthOutcome.stop
    var runner = TrialRunner(
      context.spec, for: .up, context: forge, connections: context.connections)
    var results: [TrialResult] = []
    let verified: Moment
    do throws(ForgeError) {
      if await isEveryAgentListed(context) { results = try await runner.run(on: agents) }
      verified = try await waitForHealth(context)
    } catch {
      guard case .failure(let cause)? = healthOutcome.value, cause.category != .interrupted else {
        throw error
      }
      return .skipped(because: StepID(.health), cause.description)
    }
    var warnings: [String] = []
    // A trial that went on long after the health check has had its time on a healthy cluster.
    if results.isEmpty || context.now.since(verified) <= Self.healthVerdictLifetime {
      let early = results.filter { $0.outcome == .failed }
      warnings = Self.lines(early).map { "a first trial task failed on \($0)" }
      results.removeAll { $0.outcome != .passed }
      let passed = Set(results.map(\.node))
      let rest = agents.filter { !passed.contains($0.name) }
      if !rest.isEmpty { results += try await runner.run(on: rest) }
    }
    let failed = results.filter { $0.outcome == .failed }
    if failed.isEmpty, context.now.since(verified) > Self.healthVerdictLifetime {
      _ = try await health.run(context.limited(to: context.limits.health))
    }
    let names = Set(failed.map(\.node))
    let done = agents.filter { $0.existing == nil && !names.contains($0.name) }
    try await context.machines.record(.trialPassed, of: done)
    if let first = failed.first {
      throw ForgeError(
        .step, "the trial task failed on \(failed.count.of("agent"))",
        on: failed.count == 1 ? first.node.description : context.spec.name,
        observed: Self.lines(failed).joined(separator: "\n"), next: first.next,
        note: "\(dcosforge: "diagnose --trial") repeats the trial", code: .tasksFailToStart)
    }
    let untested = results.filter { $0.outcome == .notTested }
    warnings += Self.lines(untested).map { "trial task not tested on \($0)" }
    if !runner.hasDeletedAllApps {
      warnings.append("a master deletes the trial apps once Marathon responds")
    }
    return .unchanged(
      "passed on \(results.count - untested.count) of \(results.count.of("agent"))",
      warnings: warnings)
  }

  /// Returns whether the leader knows all persistent volumes. Until it does, the trial cannot tell
  /// whether its app could make Marathon destroy some.
  private func isEveryAgentListed(_ context: StepContext) async -> Bool {
    guard let list = try? await context.mesos.agents(via: context.mesos.master(inRound: 0)),
      list.awaited.isEmpty
    else { return false }
    return context.spec.nodes.allSatisfy {
      !$0.role.isAgent || !list.agents(at: $0.address).isEmpty
    }
  }

  private func waitForHealth(_ context: StepContext) async throws(ForgeError) -> Moment {
    try await context.forge.poll(
      until: context.deadline, every: .backoff(from: .milliseconds(10), upTo: .seconds(2))
    ) { () throws(ForgeError) -> PollResult<Moment> in
      guard let verified = try healthOutcome.value?.get() else {
        return .pending("", ForgeError(.timeout, "the health check did not end"))
      }
      return .done(verified)
    }
  }

  private static func lines(_ results: [TrialResult]) -> [String] {
    let groups: [String: [TrialResult]] = Dictionary(grouping: results, by: \.reason)
    return groups.map { (reason, same) -> String in
      let names = same.prefix(maximumShownAgents).map(\.node.description).joined(separator: ", ")
      let more =
        same.count > maximumShownAgents ? " and \(same.count - maximumShownAgents) more" : ""
      return "\(names)\(more): \(reason)"
    }.sorted()
  }
}
