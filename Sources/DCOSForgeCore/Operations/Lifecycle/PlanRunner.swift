import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSteps

/// A plan, with what its steps need.
struct Prepared: Sendable {
  var plan: Plan
  let blueprint: Blueprint
  /// Those that planning has opened.
  let connections: NodeConnections
  var hosts: [String: HostFacts] = [:]
  /// The checksum of the installer that the bootstrap node serves.
  var servedInstaller: SHA256Sum?
}

/// Runs the plans of one command: it shows their losses, asks once, and keeps to the answer.
struct PlanRunner: Sendable {
  typealias Preparation = @Sendable () async throws(ForgeError) -> Prepared

  let command: Command
  /// What the journal calls the run.
  var name: String
  var context: ForgeContext
  let delegate: any RunDelegate

  init(_ command: Command, context: ForgeContext, delegate: any RunDelegate) {
    self.command = command
    name = command.rawValue
    self.context = context
    self.delegate = delegate
  }

  /// Confirms a plan and runs it; if a step finds it outdated, plans and runs once more.
  ///
  /// Throws a plan's first refusal; failures of steps are in the report.
  func run(_ first: Prepared, again prepare: @escaping Preparation) async throws -> RunReport {
    let (prepared, consent) = try await confirm(first, again: prepare)
    return try await delegate.supervise { show in
      try await run(prepared, within: consent, again: prepare, show: show)
    }
  }

  /// Shows a plan's losses and asks if need be; returns the plan to run, and what was agreed.
  func confirm(
    _ prepared: Prepared, again prepare: Preparation
  ) async throws(ForgeError) -> (Prepared, Consent) {
    let (plan, losses) = (prepared.plan, prepared.plan.losses)
    try await check(prepared)
    delegate.show(losses)
    guard plan.needsConfirmation || delegate.isAttended && !losses.isEmpty else {
      return (prepared, Consent(to: losses, isUnattended: !delegate.isAttended))
    }
    await prepared.connections.close()
    guard try await delegate.confirm(plan) else {
      return (prepared, Consent(to: losses, isUnattended: true))
    }
    // A master may have failed while the prompt was open.
    let (current, consent) = (try await prepare(), Consent(to: losses))
    try await check(current, within: consent)
    return (current, consent)
  }

  func run(
    _ prepared: Prepared, within consent: Consent, again prepare: Preparation,
    show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    let first = try await execute(prepared, within: consent, show: show)
    let isOutdated = first.records.contains { $0.failure?.disposition == .replan }
    guard isOutdated, !context.stop.isRaised else { return first }
    let current = try await prepare()
    if current.plan.rebuildsMasters, !prepared.plan.rebuildsMasters {
      await current.connections.close()
      throw ForgeError(
        .refused, "the masters must be rebuilt, which was not confirmed", next: [.repair],
        disposition: .final)
    }
    var second = try await execute(current, within: consent, show: show)
    second.losses = first.losses + second.losses
    return second
  }

  /// Runs a plan once.
  func execute(
    _ prepared: Prepared, within consent: Consent, show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    let (plan, spec) = (prepared.plan, prepared.blueprint.wanted.spec)
    try await check(prepared, within: consent)
    delegate.show(consent.unseen(among: plan.losses))
    show(plan)
    let steps = StepRunner(
      plan, blueprint: prepared.blueprint, context: context, connections: prepared.connections,
      hosts: prepared.hosts, servedInstaller: prepared.servedInstaller)
    var report = await prepared.connections.closing {
      await Engine.run(
        plan, of: spec.name, within: spec.parallel(on: prepared.hosts), as: name, context
      ) {
        (step, deadline) async throws(ForgeError) in try await steps.run(step, until: deadline)
      }
    }
    report.losses = steps.incurredLosses
    return report
  }

  /// Throws, with the connections closed, unless the plan may run.
  private func check(_ prepared: Prepared, within consent: Consent? = nil) async throws(ForgeError)
  {
    let missing = prepared.blueprint.wanted.missingFile(for: prepared.plan)?.reason.error
    guard let refusal = missing ?? refusal(of: prepared.plan, within: consent) else { return }
    await prepared.connections.close()
    throw refusal
  }

  private func refusal(of plan: Plan, within consent: Consent?) -> ForgeError? {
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
