import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that upgrades an agent, and verifies that it recovers with the same ID and tasks.
struct UpgradeAgentStep: Step {
  let agent: NodeSpec
  /// Whether the agent is in the first batch, which alone waits for the masters to be healthy.
  let isFirstBatch: Bool
  let upgrade: NodeUpgrade

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    if isFirstBatch { try await waitForHealthyMasters(context) }
    do throws(ForgeError) {
      var state = try? await context.mesos.state(of: agent)
      if state == nil, try await context.drainRecord(of: agent) != nil {
        return try await upgradeStoppedAgent(context)
      }
      let drain =
        context.blueprint.request.drains && state != nil
        ? AgentDrain(agent: agent, recordsDrain: false) : nil
      var warnings: [String] = []
      if let drain {
        // The upgrade is recorded before the drain, so that a later run reactivates the agent even
        // if this run fails.
        try await upgrade.checkpoint(.begin, on: agent, context)
        warnings = try await drain.run(context).warnings
        state = try? await context.mesos.state(of: agent)
      }
      let before = try await recordTasks(state, context)
      let report = try await upgrade.apply(on: agent, showsProgress: true, context)
      let tasks = try await waitForRecovery(of: before, context)
      let limited = context.limited(to: context.limits.join)
      if context.spec.dcos.version.drainsAgents || drain != nil {
        try await AgentMaintenance(agent: agent).reopen(limited)
      }
      _ = try await JoinStep(agent: agent).run(limited)
      try await upgrade.checkpoint(.end, on: agent, context)
      warnings += report.warnings + (try await drain?.finish(context) ?? [])
      let text = "\(report.summary); \(tasks)"
      return report.changed
        ? .changed(text, warnings: warnings) : .unchanged(text, warnings: warnings)
    } catch {
      guard await mayBeDeactivated(context) else { throw error }
      let notice =
        "\(agent.name) stays deactivated and gets no tasks until \(dcosforge: "up") completes its "
        + "upgrade"
      // The notice is also reported as progress, because the error of an interrupted step is not
      // shown.
      context.progress(notice)
      throw error.addingAdvice(notice)
    }
  }

  private func waitForHealthyMasters(_ context: StepContext) async throws(ForgeError) {
    try await context.waitForMasters(
      failure: "masters are unhealthy after their upgrade", on: context.spec.name,
      note: "no agent was changed; then run \(dcosforge: "up") again",
      awaiting: context.spec.nodes(.master), in: HealthComponent.allCases
    ) { $0.isHealthy ? nil : $0.summary }
  }

  /// Upgrades a drained node whose Mesos agent is stopped, and so has nothing to recover.
  private func upgradeStoppedAgent(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    try await upgrade.checkpoint(.begin, on: agent, context)
    let report = try await upgrade.apply(on: agent, showsProgress: true, context)
    try await upgrade.checkpoint(.end, on: agent, context)
    return .changed(report.summary, warnings: report.warnings)
  }

  /// Stores the agent's ID and tasks on the node, and returns them. An agent whose upgrade was
  /// interrupted may be down, in which case the earlier run's values are used.
  private func recordTasks(
    _ state: AgentStateReport?, _ context: StepContext
  ) async throws(ForgeError) -> AgentStateReport {
    let stored = try await upgrade.checkpoint(.begin, tasks: state, on: agent, context).noted
    guard let before = AgentStateReport(note: stored) else {
      throw ForgeError(
        .step, "cannot list its running tasks", on: agent.name.description,
        observed: "no response from the Mesos agent",
        next: [.repair], note: "then run \(dcosforge: "up") again",
        disposition: .retry)
    }
    return before
  }

  /// Waits until the agent has recovered its ID and tasks, and summarizes the tasks. A loss fails
  /// only the current run, and the next run accepts the agent as it is.
  private func waitForRecovery(
    of before: AgentStateReport, _ context: StepContext
  ) async throws(ForgeError) -> String {
    let join = JoinStep(agent: agent)
    do throws(ForgeError) {
      return try await context.limited(to: context.limits.join).wait(timeout: join.timeout(context))
      {
        do throws(ForgeError) {
          let after = try await context.mesos.state(of: agent)
          guard let loss = before.loss(in: after) else { return .done(before.tasks(in: after)) }
          return .pending(loss, stateLostError(loss))
        } catch {
          return .pending(error.summary, join.timeout(context, observed: error.description))
        }
      }
    } catch {
      if error.code == .tasksLost {
        _ = try? await upgrade.checkpoint(.reported, on: agent, context)
      }
      throw error
    }
  }

  private func stateLostError(_ observed: String) -> ForgeError {
    ForgeError(
      .step, "did not recover its state after the upgrade", on: agent.name.description,
      observed: observed,
      next: [.run("up", to: "check \(dcosforge: "services"), then resume")],
      note: "no further agent was changed", disposition: .final, code: .tasksLost)
  }

  /// Returns whether the agent is deactivated or, if that is unknown, whether this run drains.
  private func mayBeDeactivated(_ context: StepContext) async -> Bool {
    guard context.spec.dcos.version.drainsAgents, (try? await context.drainRecord(of: agent)) == nil
    else { return false }
    for master in context.spec.nodes(.master) where !context.forge.stop.isRaised {
      guard let list = try? await context.mesos.agents(via: master), list.agents != nil
      else { continue }
      let listed = list.agents(at: agent.address)
      if !listed.isEmpty { return listed.contains(where: \.isDeactivated) }
      break
    }
    return context.blueprint.request.drains
  }
}
