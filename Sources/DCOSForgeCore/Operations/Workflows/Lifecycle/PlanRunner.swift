import ForgeClusterAccess
import ForgeEngine
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSteps

/// A runner of plans that asks the operator once per command. After that, the run may destroy or
/// interrupt only what the operator agreed to.
struct PlanRunner: Sendable {
  var context: ForgeContext
  private let delegate: any RunDelegate
  /// The time for VMs that no step waits for to come up, if it exceeds `limits.boot`.
  var bootTimeout = Duration.zero

  init(_ context: ForgeContext, _ delegate: any RunDelegate) {
    self.context = context
    self.delegate = delegate
  }

  /// Confirms and runs the plan. A refusal is thrown, but a failed step is returned in the report.
  func run(_ proposed: PreparedRun) async throws -> RunReport {
    let (confirmed, consent) = try await confirm(proposed)
    return try await apply(confirmed, within: consent)
  }

  /// Shows the plan's losses and asks if necessary. After a prompt, it returns a fresh plan.
  func confirm(_ prepared: PreparedRun) async throws(ForgeError) -> (PreparedRun, Consent) {
    let plan = prepared.plan
    let losses = plan.losses
    try await check(prepared)
    delegate.show(losses)
    delegate.show(plan.outlooks)
    guard plan.needsConfirmation || delegate.isAttended && !losses.isEmpty else {
      return (prepared, Consent(to: losses, and: scopeWithoutPrompt))
    }
    await prepared.connections.close()
    let approval = try await context.skipping { () async throws(ForgeError) in
      try await delegate.confirm(plan)
    }
    switch approval {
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

  func apply(_ prepared: PreparedRun, within consent: Consent) async throws -> RunReport {
    let report = try await delegate.supervise { show in
      try await execute(prepared, within: consent, show: show)
    }
    if let skipped = prepared.plan.skipped, report.status == .success { throw skipped }
    return report
  }

  /// Ends the wipes that the plan undoes. The state directory goes first, because a replacement in
  /// a VM's metadata has no effect unless the state directory has a later generation.
  func restoreGenerations(of prepared: inout PreparedRun) async throws(ForgeError) {
    let generations = prepared.plan.restoredGenerations
    guard !generations.isEmpty else { return }
    prepared.workflow.wanted.keys = try delegate.restoreKeys(of: generations)
    let identity = prepared.blueprint.identity
    for var vm in identity.owned(among: try await context.hypervisors.domains())
    where vm.metadata.isPendingReplacement && generations[vm.metadata.node] != nil {
      try vm.metadata.apply(.replacementCanceled)
      try await MetadataWriter(identity, context: context).write(vm.metadata, to: vm.record)
    }
  }

  /// Runs the plan, and plans and runs a second time if a step finds it outdated.
  func execute(
    _ prepared: PreparedRun, within consent: Consent, show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    let first = try await executeOnce(prepared, within: consent, show: show)
    let isOutdated = first.records.contains { $0.failure?.disposition == .replan }
    // A `snapshot` command is not planned and run a second time, so that a snapshot is never taken
    // or reverted twice.
    guard isOutdated, !context.stop.isRaised, prepared.blueprint.request.command != .snapshot else {
      return first
    }
    var workflow = prepared.workflow
    workflow.replacement.committed.formUnion(first.held)
    if !first.held.isEmpty { workflow.wanted.keys = try delegate.nextKeys(past: [:]) }
    var second = try await executeOnce(
      try await workflow.prepare(), within: consent, show: show)
    second.losses = first.losses + second.losses
    second.held.formUnion(first.held)
    return second
  }

  /// Runs a plan of `adopt`, which may not destroy or interrupt anything. `adopt` supplies its own
  /// plan and steps, because `Observer` needs the SSH keys that `adopt` recovers.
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

  /// Runs the steps, and returns their report and the nodes whose wipe they committed.
  private func executeOnce(
    _ prepared: PreparedRun, within consent: Consent, show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    let plan = prepared.plan
    try await check(prepared, within: consent)
    delegate.show(consent.unseen(among: plan.losses))
    // The steps of a wipe use the SSH keys and disk names of the VMs that it creates.
    var running = prepared
    var wanted = prepared.blueprint.wanted
    if case .wipe(let wipe)? = plan.commit {
      await prepared.connections.close()
      wanted.keys = try delegate.nextKeys(past: wipe.generations)
      running.connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    }
    if plan.commit != nil || !plan.replacedDisks.isEmpty {
      var replacement = prepared.blueprint.replacement
      replacement.disks = plan.replacedDisks
      running.blueprint = Blueprint(wanted, prepared.blueprint.request, replacement)
    }
    let commit = PendingCommit(plan.commit, advanceGenerations: delegate.commitNextGenerations)
    show(plan)
    var (report, boots) = await runSteps(of: running, committing: commit)
    report.records += await follow(boots, of: running, show: show)
    report.records += await reactivateUntouchedAgents(after: report, of: prepared, show: show)
    report.held = commit.nodes
    return report
  }

  /// Waits for the VMs that the run has booted and no step has waited for, even after a failure or
  /// a first Ctrl-C, because they may accept keys and addresses that have been removed.
  private func follow(
    _ boots: [NodeName], of prepared: PreparedRun, show: @Sendable (Plan) -> Void
  ) async -> [StepRecord] {
    guard !boots.isEmpty, !Task.isCancelled else { return [] }
    let context = context.ignoringStop
    let ran = prepared.blueprint
    let request = Request(.followBoots(boots, of: ran.request.command))
    var workflow = Workflow(request, prepared.workflow.wanted, context: context)
    do throws(ForgeError) {
      // A snapshot returns with the host keys and the user keys of its time.
      let vms = ran.identity.owned(
        among: try await context.hypervisors.excluding(prepared.plan.unreachable).domains())
      workflow.wanted.keys = ran.wanted.keys.reinstatingHostKeys(
        of: request.command == .snapshot ? vms.map(\.metadata) : [])
      workflow.wanted.otherUserKeys = ran.wanted.otherUserKeys
      var following = try await workflow.prepare(awaitingShutdowns: false)
      guard !following.plan.steps.isEmpty else { return [] }
      for (index, step) in following.plan.steps.enumerated() {
        following.plan.steps[index].limit = max(step.limit, bootTimeout)
      }
      show(following.plan)
      return await PlanRunner(context, delegate).runSteps(of: following).report.records
    } catch {
      let step = PlannedStep(.reachable(boots[0]), reason: "", limit: .zero)
      return [StepRecord(step: step, outcome: .failed(error), started: .zero, ended: .zero)]
    }
  }

  /// Reactivates the agents that a stopped or failed run drained but did not take down. If the
  /// run is killed, the next `up`, `start` or `repair` does that.
  private func reactivateUntouchedAgents(
    after report: RunReport, of prepared: PreparedRun, show: @Sendable (Plan) -> Void
  ) async -> [StepRecord] {
    let draining = report.records.filter {
      [.drain, .systemDiskWipe].contains($0.step.id.kind) && $0.failure == nil
    }
    guard report.status != .success, !draining.isEmpty, !Task.isCancelled,
      let domains = try? await context.hypervisors.domains()
    else { return [] }
    var wanted = prepared.workflow.wanted
    let plan = Plan(
      reactivating: Set(draining.compactMap(\.step.id.node)), among: domains, of: &wanted.spec)
    guard !plan.steps.isEmpty else { return [] }
    var undoing = prepared
    undoing.plan = plan
    undoing.blueprint = Blueprint(wanted, prepared.blueprint.request)
    undoing.connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    show(plan)
    return await PlanRunner(context.ignoringStop, delegate).runSteps(of: undoing).report.records
  }

  private func runSteps(
    of prepared: PreparedRun, committing commit: PendingCommit = PendingCommit()
  ) async -> (report: RunReport, unawaitedBoots: [NodeName]) {
    let spec = prepared.blueprint.wanted.spec
    let steps = StepRunner(
      prepared.plan, blueprint: prepared.blueprint, context: context,
      connections: prepared.connections, hosts: prepared.observed.hosts,
      domains: prepared.observed.domains, servedFiles: prepared.servedFiles, commit: commit)
    var report = await runSteps(
      of: prepared.plan, as: prepared.blueprint.journalName, cluster: spec.name,
      within: spec.parallel(on: prepared.observed.hosts), closing: prepared.connections,
      companion: steps.sendPrompts
    ) { (step, deadline) async throws(ForgeError) in
      try await steps.run(step, until: deadline)
    }
    report.losses = steps.incurredLosses
    report.health = steps.health
    report.shortages = await shortages(after: report, of: prepared, steps.comeback)
    return (report, steps.unawaitedBoots)
  }

  /// Returns the workloads that the run leaves short. A run that has failed looks once, and one
  /// that leaves no Marathon to ask goes by its plan.
  private func shortages(after report: RunReport, of prepared: PreparedRun, _ comeback: Comeback)
    async -> [ForgeError]
  {
    let plan = prepared.plan
    guard plan.steps.contains(where: { $0.id.kind == .workloads }) else {
      let command = prepared.blueprint.request.command
      guard report.status == .success, command != .snapshot else { return [] }
      let way: ArgumentList = command == .stop ? "start" : "up"
      return plan.outlooks.filter { $0.staysDown > 0 }.map {
        ForgeError(
          .refused, "is \($0.staysDown < $0.wanted ? "short" : "down"), as planned", on: $0.id,
          next: [.run(way, to: "bring the nodes back")])
      }
    }
    if comeback.short == nil, !plan.outlooks.isEmpty, report.status != .interrupted {
      let deadline = context.clock.now.advanced(by: prepared.connections.queryTimeout)
      _ = try? await prepared.connections.closing { () async throws(ForgeError) in
        try await withDeadline(deadline, on: context.clock, expired: { .stopped }) {
          () async throws(ForgeError) in try await comeback.look()
        }
      }
    }
    return comeback.short?.compactMap(\.shortage) ?? []
  }

  private func runSteps(
    of plan: Plan, as journalName: String, cluster: String, within limits: ParallelSpec,
    closing connections: NodeConnections, companion: @escaping @Sendable () async -> Void = {},
    perform: @escaping Engine.Performer
  ) async -> RunReport {
    await connections.closing {
      await Engine.run(
        plan, of: cluster, within: limits, as: journalName, context, companion: companion, perform)
    }
  }

  private func check(
    _ prepared: PreparedRun, within consent: Consent? = nil
  ) async throws(ForgeError) {
    try await check(
      prepared.plan, of: prepared.blueprint.request.command, within: consent,
      closing: prepared.connections)
  }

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
    if let step = plan.steps.first(where: { !command.canRunStep($0.id.kind) }) {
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
