import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSteps

/// Runs the plans of one command: it shows their losses, asks once, and keeps to the answer.
struct PlanRunner: Sendable {
  var context: ForgeContext
  private let delegate: any RunDelegate

  init(_ context: ForgeContext, _ delegate: any RunDelegate) {
    self.context = context
    self.delegate = delegate
  }

  /// Confirms a plan and runs it; if a step finds it outdated, plans and runs once more.
  ///
  /// Throws a plan's first refusal; failures of steps are in the report.
  func run(_ first: Prepared) async throws -> RunReport {
    let (prepared, consent) = try await confirm(first)
    let report = try await delegate.supervise { show in
      try await run(prepared, within: consent, show: show)
    }
    if let skipped = prepared.plan.skipped, report.status == .success { throw skipped }
    return report
  }

  /// Shows a plan's losses and asks if need be; returns the plan to run, and what was agreed.
  func confirm(
    _ prepared: Prepared
  ) async throws(ForgeError) -> (Prepared, Consent) {
    let plan = prepared.plan
    let losses = prepared.plan.losses
    try await check(prepared)
    delegate.show(losses)
    guard plan.needsConfirmation || delegate.isAttended && !losses.isEmpty else {
      let scope: Consent.Scope =
        delegate.isAttended ? .nothingElse : delegate.isPreapproved ? .allButErasures : .allButData
      return (prepared, Consent(to: losses, and: scope))
    }
    await prepared.connections.close()
    guard try await delegate.confirm(plan) else {
      return (prepared, Consent(to: losses, and: .allButErasures))
    }
    // A master may have failed while the prompt was open.
    let current = try await prepared.workflow.prepare()
    let consent = Consent(to: losses)
    try await check(current, within: consent)
    return (current, consent)
  }

  func run(
    _ prepared: Prepared, within consent: Consent,
    show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    let prepared = try await commit(prepared)
    let first = try await execute(prepared, within: consent, show: show)
    let isOutdated = first.records.contains { $0.failure?.disposition == .replan }
    // A snapshot is never taken or reverted twice.
    guard isOutdated, !context.stop.isRaised, prepared.blueprint.request.command != .snapshot else {
      return first
    }
    let current = try await prepared.workflow.prepare()
    var second = try await execute(current, within: consent, show: show)
    second.losses = first.losses + second.losses
    return second
  }

  /// Records the plan's decision; after that of a wipe, its nodes have new host keys.
  private func commit(_ prepared: Prepared) async throws(ForgeError) -> Prepared {
    guard let commit = prepared.plan.commit else { return prepared }
    let vms = prepared.blueprint.identity.owned(among: try await context.hypervisors.domains())
    func write(_ change: (VMMetadata) -> VMMetadata?) async throws(ForgeError) {
      for (record, old) in vms {
        guard let metadata = change(old) else { continue }
        try await context.hypervisors.named(record.hypervisor).setMetadata(
          metadata, uuid: record.uuid)
      }
    }
    do throws(ForgeError) { try await write(commit.applied) } catch {
      // No disk has changed yet. What an earlier restore left to be awaited still is.
      if case .restore = commit { try? await write { $0 } }
      throw error
    }
    guard case .wipe(let wipe) = commit else { return prepared }
    await prepared.connections.close()
    var prepared = prepared
    var wanted = prepared.blueprint.wanted
    wanted.keys = try delegate.renewKeys(past: wipe.generations)
    prepared.workflow.wanted.keys = wanted.keys
    prepared.workflow.request.isCommitted = true
    prepared.blueprint = Blueprint(wanted, prepared.workflow.request)
    prepared.connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    return prepared
  }

  private func execute(
    _ prepared: Prepared, within consent: Consent, show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    let plan = prepared.plan
    let spec = prepared.blueprint.wanted.spec
    try await check(prepared, within: consent)
    delegate.show(consent.unseen(among: plan.losses))
    show(plan)
    let steps = StepRunner(
      plan, blueprint: prepared.blueprint, context: context, connections: prepared.connections,
      hosts: prepared.observed.hosts, servedInstaller: prepared.servedInstaller)
    var report = await prepared.connections.closing {
      await Engine.run(
        plan, of: spec.name, within: spec.parallel(on: prepared.observed.hosts),
        as: prepared.blueprint.request.journalName, context
      ) {
        (step, deadline) async throws(ForgeError) in try await steps.run(step, until: deadline)
      }
    }
    report.losses = steps.incurredLosses
    report.health = steps.health
    return report
  }

  /// Throws, with the connections closed, unless the plan may run.
  private func check(_ prepared: Prepared, within consent: Consent? = nil) async throws(ForgeError)
  {
    guard let refusal = refusal(of: prepared, within: consent) else { return }
    await prepared.connections.close()
    throw refusal
  }

  private func refusal(of prepared: Prepared, within consent: Consent?) -> ForgeError? {
    let plan = prepared.plan
    let command = prepared.blueprint.request.command
    if let refusal = plan.refusals.first {
      // The error is the first of them.
      if plan.refusals.count > 1 { delegate.showRefusals(of: plan) }
      return refusal
    }
    let kinds = command.kinds
    if let step = plan.steps.first(where: { !kinds.contains($0.id.kind) }) {
      return ForgeError(
        .internalFault, "is not a step of \(command.rawValue)", on: step.id.description,
        disposition: .final)
    }
    guard let consent, !consent.covers(plan.losses) else { return nil }
    let more = consent.unseen(among: plan.losses).prefix(10).map { loss in
      "\(loss.key.kind.rawValue) \(loss.detail)" + (loss.key.node.map { " on \($0)" } ?? "")
    }
    return ForgeError(
      .refused, "the plan now has losses that were not agreed to",
      observed: more.joined(separator: "\n"),
      next: [.retry("run the command again to see the new plan and confirm it")],
      disposition: .final)
  }
}
