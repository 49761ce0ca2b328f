import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
package import ForgePlanning

/// Every command that changes a cluster takes its request through this path.
///
/// ``run(delegate:)`` has the order of a run, and `ConvergencePlanner.steps()` lists the steps of
/// `up` and `wipe`.
package struct Workflow: Sendable {
  let request: Request
  var replacement: Replacement
  /// A committed wipe changes the host keys in here.
  var wanted: WantedCluster
  let context: ForgeContext

  package init(_ request: Request, _ wanted: WantedCluster, context: ForgeContext) {
    self.request = request
    self.replacement = Replacement(for: request)
    self.wanted = wanted
    self.context = context
    guard [.stop, .start, .restart].contains(request.command) else { return }
    // Starting and stopping must work even if the image or `genconf/` is missing.
    self.wanted = WantedCluster(spec: wanted.spec, keys: wanted.keys)
    // libvirt checks its own networks as it starts them, but not a bridge of the host.
    if wanted.spec.network.mode == .bridge { self.wanted.workstation = wanted.workstation }
  }

  /// Returns the plan without changing the cluster.
  package func plan() async throws(ForgeError) -> Plan {
    try await prepare(awaitingShutdowns: false).closeConnections()
  }

  /// Throws the plan's first refusal, whereas the failures of steps are in the report.
  package func run(delegate: some RunDelegate) async throws -> RunReport {
    let runner = PlanRunner(context, delegate)
    // 1. Read the hypervisors and the nodes, and plan what differs from the cluster file.
    let planned = try await prepare(canConfirm: delegate.canConfirm)
    // 2. If only broken VMs block the plan, plan again with their replacement.
    let proposed = try await planned.replacingBrokenVMs(delegate)
    // 3. Stop at a refusal. Otherwise show the losses, and ask the operator if necessary.
    let (confirmed, consent) = try await runner.confirm(proposed)
    // 4. Commit a wipe, run the steps, and plan once more if a step finds the plan outdated.
    return try await runner.apply(confirmed, within: consent)
  }

  /// Observes and plans, and leaves the connections to the nodes open for the run.
  func prepare(
    reusing earlier: ObservedCluster? = nil, awaitingShutdowns: Bool = true, canConfirm: Bool = true
  ) async throws(ForgeError) -> PreparedRun {
    let (firstObservation, connections) = try await observe(
      reusing: earlier, awaitingShutdowns: awaitingShutdowns)
    var observed = firstObservation
    let planner = self.planner(for: observed)
    var plan = planner.plan()

    // Some facts are slow to read, so they are read only for a plan that depends on them.
    for case .saveSurvivor(let masters)? in plan.steps.map(\.arguments) where plan.refusals.isEmpty
    {
      let observer = Observer(
        blueprint: planner.blueprint, context: context, connections: connections)
      observed.volumesLostByRebuild = await observer.volumes(unknownTo: masters)
      plan = self.planner(for: observed).plan()
    }
    // A command that cannot be confirmed prints its losses without waiting for the masters.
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
      connections: connections, servedInstaller: planner.servedInstaller)
  }

  func observe(reusing earlier: ObservedCluster? = nil, awaitingShutdowns: Bool)
    async throws(ForgeError) -> (ObservedCluster, NodeConnections)
  {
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

/// A prepared run keeps a plan together with its inputs and the open connections to the nodes.
struct PreparedRun: Sendable {
  var workflow: Workflow
  let observed: ObservedCluster
  var plan: Plan
  var blueprint: Blueprint
  var connections: NodeConnections
  let servedInstaller: SHA256Sum?

  /// Returns the plan, for a caller that only shows it.
  @discardableResult
  func closeConnections() async -> Plan {
    await connections.close()
    return plan
  }

  /// `up` and `repair` offer new VMs for the nodes that nothing else can repair.
  func replacingBrokenVMs(_ delegate: (any RunDelegate)?) async throws(ForgeError) -> PreparedRun {
    guard !plan.reimages.isEmpty, workflow.request.command != .wipe else { return self }
    await closeConnections()
    if !workflow.request.replacesMissingDisks { delegate?.showRefusals(of: plan) }
    var workflow = workflow
    workflow.replacement.nodes = Set(plan.reimages)
    return try await workflow.prepare(reusing: observed)
  }
}

extension WantedCluster {
  /// Throws a `configuration` error if the file cannot be downloaded.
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
        let advice = error.advice.isEmpty ? "provide the file" : error.advice
        error.advice = ""
        error.next = [.external(.provideFile, advice)]
      }
      error.next = planner.remedies(avoiding: missing.file) + error.next
      throw error
    }
  }
}
