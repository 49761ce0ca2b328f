import ForgeClusterAccess
import ForgeDCOS
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// The state that the drains of one run share.
final class SharedDrains: Sendable {
  private struct Listing {
    var isFetching = false
    var latest: (found: Result<[Workload], ForgeError>, requested: Moment, took: Duration)?
  }

  let departures: [NodeName: Departure]
  /// The records of `drain` that the VMs had when the plan was made, which their successors inherit.
  let records: [NodeName: VMMetadata]
  let awaitingReactivation: Set<NodeName>
  let ledger: Locked<DrainLedger>
  let comeback: Comeback
  fileprivate let isScheduling = Locked(false)
  private let reader: WorkloadReader
  private let listing = Locked(Listing())

  init(
    _ plan: Plan, _ blueprint: Blueprint, vms: [VMMetadata], mesos: MesosClient,
    context: ForgeContext
  ) {
    awaitingReactivation = Set(vms.filter { $0.has(.reactivation) }.map(\.node))
    departures = plan.departures
    records = plan.drainedAgents
    ledger = Locked(DrainLedger(plan.outlooks, allowsDowntime: blueprint.request.allowsDowntime))
    reader = WorkloadReader(mesos, clock: context.clock, sightings: plan.sightings)
    comeback = Comeback(
      after: plan, of: blueprint.wanted.spec, ledger: ledger, reader: reader, context: context)
  }

  /// Returns a recent listing of the watched workloads that was requested after `earliest`, or nil
  /// if there is none yet. One listing serves all drains, because it has every task of the cluster.
  func workloads(after earliest: Moment, _ context: StepContext) async
    -> (found: Result<[Workload], ForgeError>, requested: Moment)?
  {
    let now = context.now
    let (cached, fetches) = listing.withLock { listing in
      let latest = listing.latest
      let age = latest.map { now.since($0.requested) - $0.took } ?? .zero
      if let latest, latest.requested > earliest, age < .seconds(2) { return (latest as _?, false) }
      // Marathon gets as much rest as its last response took.
      let fetches = !listing.isFetching && age >= latest?.took ?? .zero
      if fetches { listing.isFetching = true }
      return (nil, fetches)
    }
    guard fetches else { return cached.map { ($0.found, $0.requested) } }
    let found: Result<[Workload], ForgeError>
    do throws(ForgeError) {
      var listing = try await reader.read { workload in ledger.withLock { $0.watches(workload) } }
      ledger.withLock { $0.record(&listing) }
      found = .success(listing.workloads)
    } catch {
      found = .failure(error)
    }
    listing.withLock { $0 = Listing(latest: (found, now, context.now.since(now))) }
    return (found, now)
  }
}

extension StepContext {
  var wallSeconds: Int64 { forge.clock.wallMilliseconds / 1000 }

  func drainRecord(of node: NodeSpec) async throws(ForgeError) -> DrainRecord? {
    guard node.existing == nil, node.role.isAgent else { return nil }
    return try await machines.findVM(of: node.name)?.metadata.drain
  }

  /// Returns whether the run can log in to the agent as it was when the plan was made. It cannot if
  /// it wipes or retires it.
  func hasKey(for agent: NodeSpec) -> Bool {
    spec.node(agent.name) != nil && !blueprint.replacement.nodes.contains(agent.name)
  }

  /// Returns the agent's own state, through a master if the run may lack its host key.
  func state(of agent: NodeSpec) async throws(ForgeError) -> AgentStateReport {
    guard !hasKey(for: agent) else { return try await mesos.state(of: agent) }
    guard let state = try await mesos.liveState(of: agent) else {
      throw ForgeError(
        .unreachable, "the Mesos agent does not respond", on: "\(agent.name)", disposition: .retry)
    }
    return state
  }

  /// Changes the window of dcosforge in Mesos's maintenance schedule, and returns the schedule as it
  /// is read back. An update replaces the whole schedule, so only one step makes one at a time.
  @discardableResult
  func updateMaintenanceWindow(_ change: (inout MaintenanceSchedule) -> Void)
    async throws(ForgeError) -> MaintenanceSchedule
  {
    while drains.isScheduling.withLock({ isBusy in
      defer { isBusy = true }; return isBusy
    }) {
      do { try await forge.clock.sleep(for: .milliseconds(50)) } catch { throw .stopped }
    }
    defer { drains.isScheduling.withLock { $0 = false } }
    var round = 0
    func timeout(_ seen: String) -> ForgeError {
      ForgeError(
        .timeout, "cannot update Mesos's maintenance schedule", on: spec.name, observed: seen,
        next: [.run("diagnose", to: "find the cause")], disposition: .final)
    }
    return try await limited(to: limits.join).wait(timeout: timeout("")) {
      let master = mesos.master(inRound: round)
      round += 1
      do throws(ForgeError) {
        let current = try await mesos.maintenanceSchedule(via: master)
        var wanted = current
        change(&wanted)
        guard wanted != current else { return .done(current) }
        try await mesos.send(wanted.update, via: master)
        return .pending("updating the maintenance schedule", timeout("the update has no effect"))
      } catch {
        return error.category == .refused
          ? .failed(error) : .pending(error.summary, timeout(error.description))
      }
    }
  }

  /// Closes the drained `agents` again, in case one has a new ID, VM or masters, and takes from the
  /// maintenance window the agents that are retired. Returns warnings.
  func keepDrained(_ agents: [NodeSpec]) async throws(ForgeError) -> [String] {
    var warnings: [String] = []
    let hasWindows = spec.dcos.version.honorsMaintenance
    for agent in agents where try await machines.vm(of: agent).record.state == .running {
      let maintenance = AgentMaintenance(agent: agent)
      try await maintenance.replaceHoldByWindow(self)
      guard let state = try? await mesos.state(of: agent), !state.id.isEmpty else { continue }
      let isClosed = try await maintenance.close(id: state.id, self)?.isClosed ?? true
      if !state.running.isEmpty {
        warnings.append(
          "\(agent.name) is drained, but runs \(state.running.count.of("task")); to move them, run "
            + "\(dcosforge: ["drain", agent.name])")
      } else {
        if !isClosed { try await maintenance.hold(self) }
        try await machines.record(.emptied, of: [agent])
      }
    }
    let schedule =
      hasWindows
      ? try? await mesos.throughAnyMaster { (master) async throws(ForgeError) in
        try await mesos.maintenanceSchedule(via: master)
      } : nil
    guard let closed = schedule?.closed.keys, !closed.isEmpty else { return warnings }
    var stale = Set(closed)
    for node in spec.nodes where closed.contains(node.address) {
      let metadata = try await machines.findVM(of: node.name)?.metadata
      if metadata.map({ $0.drain != nil || $0.has(.reactivation) }) ?? true {
        stale.remove(node.address)
      }
    }
    if !stale.isEmpty {
      try await updateMaintenanceWindow { $0.closed = $0.closed.filter { !stale.contains($0.key) } }
    }
    return warnings
  }
}
