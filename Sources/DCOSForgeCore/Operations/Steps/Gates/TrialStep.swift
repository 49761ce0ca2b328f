import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that runs a trial task on each new agent. An agent that fails stays marked in its VM's
/// metadata, so the next `up` tests it again.
struct TrialStep: Step {
  let agents: [NodeSpec]
  let health: HealthStep

  /// The length of a trial after which health is checked again, as a node failure may have delayed
  /// it.
  private static let healthVerdictLifetime = Duration.seconds(45)
  private static let maximumShownAgents = 5

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let began = context.now
    var runner = TrialRunner(
      context.spec, for: .up, context: context.forge, connections: context.connections)
    let results = try await runner.run(on: agents)
    let failed = results.filter { $0.outcome == .failed }
    if failed.isEmpty, context.now.since(began) > Self.healthVerdictLifetime {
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
    var warnings = Self.lines(untested).map { "trial task not tested on \($0)" }
    if !runner.hasDeletedAllApps {
      warnings.append("a master deletes the trial apps once Marathon responds")
    }
    return .unchanged(
      "passed on \(results.count - untested.count) of \(results.count.of("agent"))",
      warnings: warnings)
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
