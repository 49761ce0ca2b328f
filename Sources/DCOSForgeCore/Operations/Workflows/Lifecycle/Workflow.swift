import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning

/// The planning, confirmation and run of any command that changes a cluster. ``run(delegate:)``
/// shows the phases in order, and `ConvergencePlanner.steps()` lists the steps of `up` and `wipe`.
package struct Workflow: Sendable {
  let request: Request
  var replacement: Replacement
  /// The desired cluster, whose SSH host keys are replaced once a wipe is committed.
  var wanted: WantedCluster
  let context: ForgeContext

  package init(_ request: Request, _ wanted: WantedCluster, context: ForgeContext) {
    self.request = request
    self.replacement = Replacement(for: request)
    self.wanted = wanted
    self.context = context
    guard [.stop, .start, .restart, .drain].contains(request.command) else { return }
    // Starting and stopping VMs must work even if the OS image or `genconf/` is missing, so only
    // the cluster's specification and SSH keys are kept.
    self.wanted = WantedCluster(spec: wanted.spec, keys: wanted.keys)
    // In bridge mode, the workstation's details are kept so that the bridge can be checked. libvirt
    // checks its own networks as it starts them, but not a host bridge.
    if wanted.spec.network.mode == .bridge { self.wanted.workstation = wanted.workstation }
  }

  package func plan() async throws(ForgeError) -> Plan {
    try await prepare(awaitingShutdowns: false).closeConnections()
  }

  /// Plans, confirms and runs the request. A refusal is thrown, but a failed step is in the report.
  package func run(delegate: some RunDelegate) async throws -> RunReport {
    let runner = PlanRunner(context, delegate)
    var (prepared, consent) = try await confirmedPlan(runner, delegate)
    // Most requests are one part, but an undo ends with an `up`, and a system disk wipe takes one
    // agent at a time.
    let agreed = prepared.plan
    let vms = prepared.blueprint.identity.owned(among: prepared.observed.domains)
    var parts = request.parts(of: agreed, vms: vms.map(\.metadata))[...]
    defer {
      if case let agents = parts.flatMap(\.keepingDataDisks), let next = agents.first {
        delegate.showResumption(.systemDiskWipe(agents, to: "continue from \(next)"))
      }
    }
    var report = RunReport(plan: agreed)
    while let part = parts.first {
      let isFirst = parts.startIndex == 0
      if !isFirst || part != request {
        if isFirst { await prepared.closeConnections() }
        prepared = try await Workflow(part, prepared.workflow.wanted, context: context)
          .prepare(reusing: isFirst ? prepared.observed : nil)
      }
      if part.command != request.command {
        prepared.plan.warnings += agreed.warnings
        (prepared, consent) = try await runner.confirm(prepared)
      }
      if parts.count > 1, prepared.plan.steps.isEmpty {
        await prepared.closeConnections()
      } else {
        report = try await runner.apply(prepared, within: consent)
        guard report.status == .success else { break }
        if !part.undoing.isEmpty { delegate.showUndoContinues() }
      }
      try await runner.restoreGenerations(of: &prepared)
      parts.removeFirst()
    }
    report.plan.goneAgents = agreed.goneAgents
    return report
  }

  private func confirmedPlan(_ runner: PlanRunner, _ delegate: some RunDelegate)
    async throws(ForgeError) -> (PreparedRun, Consent)
  {
    var proposed: PreparedRun?
    do throws(ForgeError) {
      // 1. Read the hypervisors and the nodes, and plan what differs from the cluster file.
      let planned = try await prepare(canConfirm: delegate.canConfirm)
      // 2. If the plan is refused only because some VMs are broken, plan again with new VMs in
      //    their place.
      let final = try await planned.replacingBrokenVMs(delegate)
      proposed = final
      // 3. Stop if the plan is refused. Otherwise show what it destroys or interrupts, and ask the
      //    operator if necessary.
      return try await runner.confirm(final)
    } catch {
      throw await revoking(despite: error, proposed, delegate)
    }
  }

  /// Observes the cluster and plans the request, leaving the SSH connections open for the run.
  func prepare(
    reusing earlier: ObservedCluster? = nil, awaitingShutdowns: Bool = true, canConfirm: Bool = true
  ) async throws(ForgeError) -> PreparedRun {
    let (firstObservation, connections) = try await observe(
      reusing: earlier, awaitingShutdowns: awaitingShutdowns)
    var observed = firstObservation
    let planner = self.planner(for: observed)
    var plan = planner.plan()

    // A kept disk must lose its revoked keys even if the state directory lacks its host key.
    var returning: [VMMetadata] = []
    for case .machine(_, let disk?) in plan.steps.map(\.action)
    where wanted.keys.hasUserKey(of: disk) && !wanted.keys.hasHostKey(of: disk) {
      returning.append(disk)
    }
    var workflow = self
    workflow.wanted.keys = wanted.keys.reinstatingHostKeys(of: returning)
    workflow.wanted.spec.nodes =
      planner.blueprint.nodesAtOwnAddresses(among: observed.domains) ?? wanted.spec.nodes
    if workflow.wanted != wanted {
      await connections.close()
      return try await workflow.prepare(
        awaitingShutdowns: awaitingShutdowns, canConfirm: canConfirm)
    }

    // Finding the agents' volumes that a surviving master does not know is slow, so it is done only
    // if the plan recreates the other masters from that master's data.
    for case .saveSurvivor(let masters) in plan.steps.map(\.action) where plan.refusals.isEmpty {
      let observer = Observer(
        blueprint: planner.blueprint, context: context, connections: connections)
      await observer.addForRebuild(from: masters, to: &observed)
      plan = self.planner(for: observed).plan()
    }
    if !plan.departures.isEmpty || plan.revivedAgents != nil, plan.refusals.isEmpty {
      await Observer(blueprint: planner.blueprint, context: context, connections: connections)
        .addWorkloads(for: plan, to: &observed)
      plan = self.planner(for: observed).plan()
    }
    if plan.refusals.isEmpty, !request.force, case let nodes = plan.interruptedNodes, !nodes.isEmpty
    {
      observed.runningPrograms = await Observer(
        blueprint: planner.blueprint, context: context, connections: connections
      ).runningPrograms(on: nodes)
      if !observed.runningPrograms.isEmpty { plan = self.planner(for: observed).plan() }
    }
    // If the plan needs a confirmation that cannot be given, it will not run, so the masters'
    // health is not read before the command prints what the plan would destroy.
    let mayRun = canConfirm || !plan.needsConfirmation
    let guards = AvailabilityGuards(plan, planner.blueprint, observed)
    if observed.masterHealth == nil, mayRun, guards.needsMasterHealth {
      var masters = wanted.spec
      masters.nodes = masters.nodes(.master)
      observed.masterHealth = await HealthReader(
        gating: masters, context: context, connections: connections,
        runsChecks: guards.needsNodeChecks
      ).read()
      plan = self.planner(for: observed).plan()
    }

    if let missing = wanted.missingFile(for: plan) {
      await connections.close()
      var workflow = self
      workflow.wanted = try await wanted.downloading(missing, planner, context)
      // A download takes minutes, so the cluster is read again afterward.
      return try await workflow.prepare(awaitingShutdowns: awaitingShutdowns)
    }
    return PreparedRun(
      workflow: self, observed: observed, plan: plan, blueprint: planner.blueprint,
      connections: connections, servedFiles: planner.servedFiles)
  }

  func observe(reusing earlier: ObservedCluster? = nil, awaitingShutdowns: Bool)
    async throws(ForgeError) -> (ObservedCluster, NodeConnections)
  {
    if context.stop.isRaised { throw .stopped }
    if let refusal = request.selectionRefusal(wanted.spec, replacing: replacement.nodes) {
      throw refusal
    }
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    let observer = Observer(
      blueprint: Blueprint(wanted, request, replacement), context: context,
      connections: connections)
    do throws(ForgeError) {
      let observed = try await observer.observe(
        awaitingShutdowns: awaitingShutdowns, reusing: earlier)
      return (observed, connections)
    } catch {
      await connections.close()
      throw error
    }
  }

  private func planner(for observed: ObservedCluster) -> Planner {
    Planner(wanted, observed: observed, request, replacement)
  }
}

/// A plan that is ready to run, with the state that it was made from and the open SSH connections.
struct PreparedRun: Sendable {
  var workflow: Workflow
  let observed: ObservedCluster
  var plan: Plan
  var blueprint: Blueprint
  var connections: NodeConnections
  let servedFiles: ServedFiles?

  @discardableResult
  func closeConnections() async -> Plan {
    await connections.close()
    return plan
  }

  /// Plans again with new VMs for nodes that nothing else repairs, as `up` and `repair` offer.
  func replacingBrokenVMs(_ delegate: (any RunDelegate)?) async throws(ForgeError) -> PreparedRun {
    guard !plan.nodesNeedingNewVM.isEmpty, workflow.request.command != .wipe else { return self }
    await closeConnections()
    if !workflow.request.replacesMissingDisks { delegate?.showRefusals(of: plan) }
    var workflow = workflow
    workflow.replacement.nodes = Set(plan.nodesNeedingNewVM)
    return try await workflow.prepare(reusing: observed)
  }
}

extension WantedCluster {
  fileprivate func downloading(
    _ missing: (file: InputFile, reason: MissingFile), _ planner: Planner, _ context: ForgeContext
  ) async throws(ForgeError) -> WantedCluster {
    do throws(ForgeError) {
      guard missing.reason.isDownloadable, let download = context.download else {
        throw missing.reason.error
      }
      var wanted = self
      wanted.set(missing.file, to: try await download(missing.file))
      return wanted
    } catch {
      guard error.category == .configuration else { throw error }
      var error = error
      if error.next.isEmpty {
        error.next = [.external(.provideFile, "provide the file")]
      }
      error.next = planner.remedies(avoiding: missing.file) + error.next
      throw error
    }
  }
}
