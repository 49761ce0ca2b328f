import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSteps

/// Confirms a plan with the operator and runs it.
///
/// The operator is asked once per command. After that, the run may destroy or interrupt only what
/// the operator agreed to.
struct PlanRunner: Sendable {
  var context: ForgeContext
  private let delegate: any RunDelegate

  init(_ context: ForgeContext, _ delegate: any RunDelegate) {
    self.context = context
    self.delegate = delegate
  }

  /// Confirms the plan with the operator and runs it.
  ///
  /// If the plan is refused, the first reason is thrown. A failed step is returned in the report,
  /// not thrown.
  func run(_ proposed: PreparedRun) async throws -> RunReport {
    let (confirmed, consent) = try await confirm(proposed)
    return try await apply(confirmed, within: consent)
  }

  /// Shows what the plan destroys or interrupts, and asks the operator if necessary.
  ///
  /// Returns the plan to run and the losses that the operator agreed to. After a prompt, the
  /// returned plan is a fresh one.
  func confirm(_ prepared: PreparedRun) async throws(ForgeError) -> (PreparedRun, Consent) {
    let plan = prepared.plan
    let losses = plan.losses
    try await check(prepared)
    delegate.show(losses)
    guard plan.needsConfirmation || delegate.isAttended && !losses.isEmpty else {
      return (prepared, Consent(to: losses, and: scopeWithoutPrompt))
    }
    await prepared.connections.close()
    switch try await delegate.confirm(plan) {
    case .preapproved:
      return (prepared, Consent(to: losses, and: .allButErasures))
    case .confirmedAtPrompt:
      // The run is planned again, because a master may have failed while the prompt was open.
      let current = try await prepared.workflow.prepare()
      let consent = Consent(to: losses)
      try await check(current, within: consent)
      return (current, consent)
    }
  }

  private var scopeWithoutPrompt: Consent.Scope {
    if delegate.isAttended { return .nothingElse }
    return delegate.isPreapproved ? .allButErasures : .allButData
  }

  /// Runs a confirmed plan while the delegate shows the progress and handles Ctrl-C.
  func apply(_ prepared: PreparedRun, within consent: Consent) async throws -> RunReport {
    let report = try await delegate.supervise { show in
      try await commitAndExecute(prepared, within: consent, show: show)
    }
    if let skipped = prepared.plan.skipped, report.status == .success { throw skipped }
    return report
  }

  /// Records any wipe or snapshot restore as started, and runs the plan.
  ///
  /// If a step finds the plan outdated, it plans and runs a second time.
  func commitAndExecute(
    _ prepared: PreparedRun, within consent: Consent, show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    let prepared = try await commit(prepared)
    let first = try await execute(prepared, within: consent, show: show)
    let isOutdated = first.records.contains { $0.failure?.disposition == .replan }
    // A `snapshot` command is not planned and run a second time, so that a snapshot is never taken
    // or reverted twice.
    guard isOutdated, !context.stop.isRaised, prepared.blueprint.request.command != .snapshot else {
      return first
    }
    let current = try await prepared.workflow.prepare()
    var second = try await execute(current, within: consent, show: show)
    second.losses = first.losses + second.losses
    return second
  }

  /// Runs a plan of `adopt`, which is not allowed to destroy or interrupt anything.
  ///
  /// `adopt` supplies its own plan and steps, because normal planning uses `Observer`, which needs
  /// the SSH keys that `adopt` recovers.
  func runAdoption(
    _ plan: Plan, of spec: ClusterSpec, over connections: NodeConnections,
    perform: @escaping Engine.Performer
  ) async throws -> RunReport {
    try await check(plan, of: .adopt, within: Consent(to: []), closing: connections)
    return try await delegate.supervise { show in
      show(plan)
      return await runSteps(
        of: plan, as: Command.adopt.rawValue, cluster: spec.name, within: spec.parallel,
        closing: connections, perform: perform)
    }
  }

  /// Records a wipe or a snapshot restore as started, so that a later run can finish it.
  ///
  /// Both are first recorded in the VMs' metadata. A wipe takes effect only once the state
  /// directory has its nodes' incremented wipe counters. Before that point, the next `up` cancels
  /// it.
  private func commit(_ prepared: PreparedRun) async throws(ForgeError) -> PreparedRun {
    guard let commit = prepared.plan.commit, !context.stop.isRaised else { return prepared }
    let vms = prepared.blueprint.identity.owned(among: try await context.hypervisors.domains())
    func write(_ change: (VMMetadata) -> VMMetadata?) async throws(ForgeError) {
      for (record, old) in vms {
        guard let metadata = change(old) else { continue }
        try await context.hypervisors.named(record.hypervisor).setMetadata(
          metadata, uuid: record.uuid)
      }
    }
    do throws(ForgeError) { try await write(commit.applied) } catch {
      // A snapshot restore that could not be started has changed no disk, so each VM's old metadata
      // is put back, including any earlier restore that was pending in it.
      if case .restore = commit { try? await write { $0 } }
      throw error
    }
    guard case .wipe(let wipe) = commit else { return prepared }
    await prepared.connections.close()
    var wanted = prepared.blueprint.wanted
    wanted.keys = try delegate.commitNextGenerations(past: wipe.generations)
    var committed = prepared
    committed.workflow.wanted.keys = wanted.keys
    committed.workflow.replacement.isCommitted = true
    committed.blueprint = Blueprint(
      wanted, committed.workflow.request, committed.workflow.replacement)
    committed.connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    return committed
  }

  private func execute(
    _ prepared: PreparedRun, within consent: Consent, show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    let plan = prepared.plan
    let spec = prepared.blueprint.wanted.spec
    try await check(prepared, within: consent)
    delegate.show(consent.unseen(among: plan.losses))
    show(plan)
    let steps = StepRunner(
      plan, blueprint: prepared.blueprint, context: context, connections: prepared.connections,
      hosts: prepared.observed.hosts, servedInstaller: prepared.servedInstaller)
    var report = await runSteps(
      of: plan, as: prepared.blueprint.journalName, cluster: spec.name,
      within: spec.parallel(on: prepared.observed.hosts), closing: prepared.connections
    ) { (step, deadline) async throws(ForgeError) in
      try await steps.run(step, until: deadline)
    }
    report.losses = steps.incurredLosses
    report.health = steps.health
    return report
  }

  private func runSteps(
    of plan: Plan, as journalName: String, cluster: String, within limits: ParallelSpec,
    closing connections: NodeConnections, perform: @escaping Engine.Performer
  ) async -> RunReport {
    await connections.closing {
      await Engine.run(plan, of: cluster, within: limits, as: journalName, context, perform)
    }
  }

  private func check(
    _ prepared: PreparedRun, within consent: Consent? = nil
  ) async throws(ForgeError) {
    try await check(
      prepared.plan, of: prepared.blueprint.request.command, within: consent,
      closing: prepared.connections)
  }

  /// Closes the connections and throws if the plan must not run.
  private func check(
    _ plan: Plan, of command: Command, within consent: Consent?,
    closing connections: NodeConnections
  ) async throws(ForgeError) {
    guard let refusal = refusal(of: plan, command, within: consent) else { return }
    await connections.close()
    throw refusal
  }

  private func refusal(of plan: Plan, _ command: Command, within consent: Consent?) -> ForgeError? {
    if let refusal = plan.refusals.first {
      // Only the first reason for refusing the plan is thrown, so the others must be shown here.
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
