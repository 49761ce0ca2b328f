import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
package import ForgePlanning

/// The one path of a request: observe, plan, confirm, run.
package struct Workflow: Sendable {
  var request: Request
  var wanted: WantedCluster
  let context: ForgeContext

  package init(_ request: Request, _ wanted: WantedCluster, context: ForgeContext) {
    self.request = request
    self.wanted = wanted
    self.context = context
    guard [.stop, .start, .restart].contains(request.command) else { return }
    self.wanted = WantedCluster(spec: wanted.spec, keys: wanted.keys)
    // libvirt checks its own networks as it starts them, but not a bridge of the host.
    if wanted.spec.network.mode == .bridge { self.wanted.workstation = wanted.workstation }
  }

  /// Observes and plans; changes nothing.
  package func plan() async throws(ForgeError) -> Plan {
    try await prepare(awaitingShutdowns: false).abandon()
  }

  /// Throws the plan's first refusal; failures of steps are in the report.
  package func run(delegate: some RunDelegate) async throws -> RunReport {
    let prepared = try await prepare(canConfirm: delegate.canConfirm)
    return try await PlanRunner(context, delegate).run(
      try await prepared.replacingBrokenVMs(delegate))
  }

  /// Observes and plans, and leaves the connections open for the run.
  func prepare(
    reusing earlier: ObservedCluster? = nil, awaitingShutdowns: Bool = true, canConfirm: Bool = true
  )
    async throws(ForgeError) -> Prepared
  {
    let (found, connections) = try await observe(
      reusing: earlier, awaitingShutdowns: awaitingShutdowns)
    var observed = found
    let planner = Planner(wanted, observed: observed, request)
    var plan = planner.plan()
    for case .saveSurvivor(let masters)? in plan.steps.map(\.arguments) where plan.refusals.isEmpty
    {
      observed.doomedVolumes = await Observer(
        blueprint: planner.blueprint, context: context, connections: connections
      ).volumes(unknownTo: masters)
      plan = Planner(wanted, observed: observed, request).plan()
    }
    // A command that will end at its question prints its losses without waiting for the masters.
    let guards = AvailabilityGuards(plan, planner.blueprint, observed)
    if observed.masterHealth == nil, canConfirm || !plan.needsConfirmation, guards.needsMasterHealth
    {
      var masters = wanted.spec
      masters.nodes = masters.nodes(.master)
      observed.masterHealth = await HealthReader(
        gating: masters, context: context, connections: connections,
        runsChecks: guards.needsNodeChecks
      ).read()
      plan = Planner(wanted, observed: observed, request).plan()
    }
    if let missing = wanted.missingFile(for: plan) {
      await connections.close()
      let complete = try await wanted.obtaining(missing, planner, context)
      // A download takes minutes.
      return try await Workflow(request, complete, context: context).prepare(
        awaitingShutdowns: awaitingShutdowns)
    }
    return Prepared(
      workflow: self, observed: observed, plan: plan, blueprint: planner.blueprint,
      connections: connections, servedInstaller: planner.servedInstaller)
  }

  func observe(reusing earlier: ObservedCluster? = nil, awaitingShutdowns: Bool)
    async throws(ForgeError) -> (ObservedCluster, NodeConnections)
  {
    if let refusal = request.selectionRefusal(wanted.spec) { throw refusal }
    let connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    let observer = Observer(
      blueprint: Blueprint(wanted, request), context: context, connections: connections)
    do throws(ForgeError) {
      return (
        try await observer.observe(awaitingShutdowns: awaitingShutdowns, reusing: earlier),
        connections
      )
    } catch {
      await connections.close()
      throw error
    }
  }
}

/// A plan, with what it was made from and what its steps need.
struct Prepared: Sendable {
  var workflow: Workflow
  let observed: ObservedCluster
  var plan: Plan
  var blueprint: Blueprint
  /// Those that planning has opened.
  var connections: NodeConnections
  let servedInstaller: SHA256Sum?

  /// The plan, with the connections closed.
  @discardableResult
  func abandon() async -> Plan {
    await connections.close()
    return plan
  }

  /// `up` and `repair` offer new VMs for the nodes that nothing else repairs.
  func replacingBrokenVMs(_ delegate: (any RunDelegate)?) async throws(ForgeError) -> Prepared {
    guard !plan.reimages.isEmpty, workflow.request.command != .wipe else { return self }
    await abandon()
    if !workflow.request.replacesMissingDisks { delegate?.showRefusals(of: plan) }
    var workflow = workflow
    workflow.request.wiping = Set(plan.reimages)
    return try await workflow.prepare(reusing: observed)
  }
}

extension WantedCluster {
  /// With the file downloaded; throws category `configuration` if it cannot be had.
  fileprivate func obtaining(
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
        let advice = error.advice.isEmpty ? "provide the file" : error.advice
        error.advice = ""
        error.next = [.external(.provideFile, advice)]
      }
      error.next = planner.remedies(avoiding: missing.file) + error.next
      throw error
    }
  }
}
