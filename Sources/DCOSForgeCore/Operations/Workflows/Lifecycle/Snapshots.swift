import ForgeClusterAccess
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// The `snapshot` commands, each of which is a sequence of runs.
package struct Snapshots: Sendable {
  private let wanted: WantedCluster
  private let context: ForgeContext
  /// The longest wait for the cluster's health, and the receiver of what it is waiting for.
  package var timeout = Duration.seconds(1200)
  package var seen: @Sendable (String) -> Void = { _ in }

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    wanted = WantedCluster(spec: spec, keys: keys)
    self.context = context
  }

  package func list() async throws(ForgeError) -> [SnapshotCatalog.Snapshot] {
    SnapshotCatalog(
      wanted.spec, try await Observer.readHypervisorObjects(of: wanted.spec, context).hypervisors
    )
    .snapshots
  }

  /// Stops the VMs, snapshots them and starts them again. After a failure, the partial snapshot is
  /// deleted and the VMs still start.
  @discardableResult
  package func create(_ name: String, delegate: some RunDelegate) async throws -> Plan {
    let id = SnapshotRecord.name(for: name, at: context.clock.wallMilliseconds)
    let runner = PlanRunner(context, delegate)
    let (prepared, consent) = try await runner.confirm(try await prepare(.create(id: id), name))
    try await delegate.supervise { show in
      func finish(_ phase: Request.SnapshotPhase) async throws(ForgeError) -> RunReport {
        // The VMs are started again even after a first Ctrl-C.
        let context = context.ignoringStop
        let next = try await Workflow(
          Request(.snapshot(phase, name: name)), wanted, context: context
        ).prepare()
        return try await self.runner(context, delegate).execute(
          next, within: Consent(to: next.plan.losses), show: show)
      }
      var report = try await runner.execute(prepared, within: consent, show: show)
      if context.stop.isRaised, let last = report.records.indices.last {
        report.records[last].outcome = .stopped
      }
      if report.status != .success { _ = try? await finish(.discard(id: id)) }
      let start = try await finish(.start)
      return report.status == .success ? start : report
    }.check()
    return prepared.plan
  }

  @discardableResult
  package func restore(_ name: String, delegate: some RunDelegate) async throws -> Plan {
    let report = try await runner(context, delegate).run(try await prepare(.restore, name))
    try report.check()
    let vms = ClusterIdentity(wanted.spec).owned(among: try await context.hypervisors.domains())
      .map(\.metadata)
    if vms.allSatisfy(wanted.keys.hasUserKey) {
      var current = wanted
      current.keys = wanted.keys.reinstatingHostKeys(of: vms)
      try await drainAgain(vms, of: current, delegate)
      return report.plan
    }
    throw ForgeError(
      .refused, "was restored, but to a time before this state directory was adopted",
      on: wanted.spec.name,
      next: [.run("adopt --identity FILE", to: "once the VMs have booted, adopt them")],
      note: "they accept the snapshot's keys until the next \(dcosforge: "up")")
  }

  /// Waits until the cluster is healthy, and the workloads that the plan has disturbed are back.
  @discardableResult
  package func awaitHealth(after plan: Plan? = nil) async throws(ForgeError) -> ClusterHealth {
    var keys = wanted.keys
    // A restore that was resumed has given the nodes their host keys back by now.
    keys.missing = [:]
    let spec = wanted.spec
    var health = try await Wait(spec, keys: keys, context: context)
      .untilStarted(within: timeout, seen: seen)
    guard let plan, plan.revivedAgents != nil, spec.asksMarathon else { return health }
    let connections = NodeConnections(spec, keys: keys, shell: context.shell)
    let reader = WorkloadReader(
      MesosClient(spec, connections: connections), clock: context.clock, sightings: plan.sightings)
    let comeback = Comeback(
      after: plan, of: spec, ledger: Locked(DrainLedger(plan.outlooks)), reader: reader,
      context: context)
    let deadline = context.clock.now.advanced(by: spec.limits.join * 2)
    health.workloadsError = try await connections.closing { () async throws(ForgeError) in
      try await comeback.wait(until: deadline, onChange: seen).first
    }
    health.workloads = comeback.short
    return health
  }

  /// Deletes the snapshot, and abandons an unfinished restore of it.
  package func delete(_ name: String, delegate: some RunDelegate) async throws {
    try await PlanRunner(context, delegate).run(try await prepare(.delete, name)).check()
  }

  /// Closes and empties the agents that were drained before the restore.
  private func drainAgain(
    _ vms: [VMMetadata], of wanted: WantedCluster, _ delegate: some RunDelegate
  )
    async throws
  {
    let agents = vms.filter { $0.drain?.isFinished == false && wanted.spec.node($0.node) != nil }
    guard !agents.isEmpty else { return }
    try await awaitHealth()
    let names = agents.map(\.node).sorted()
    do {
      try await Workflow(Request(.drain(names, reason: nil)), wanted, context: context)
        .run(delegate: delegate).check()
    } catch var error as ForgeError {
      // Repeating the restore would discard whatever the operator has mended.
      error.note = "the snapshot is restored; only the drain is unfinished"
      error.next = error.next.map { remedy in
        guard case .retry(let options) = remedy.action else { return remedy }
        return .run(["drain", names, options], to: remedy.purpose, erasing: remedy.erases)
      }
      throw error
    }
  }

  private func runner(_ context: ForgeContext, _ delegate: some RunDelegate) -> PlanRunner {
    var runner = PlanRunner(context, delegate)
    runner.bootTimeout = timeout
    return runner
  }

  private func prepare(_ phase: Request.SnapshotPhase, _ name: String) async throws(ForgeError)
    -> PreparedRun
  {
    try await Workflow(Request(.snapshot(phase, name: name)), wanted, context: context).prepare()
  }
}
