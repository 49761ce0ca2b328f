import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeSteps

/// Brings a cluster to the state that its cluster file describes, or resumes an interrupted run.
package struct Up: Sendable {
  private let blueprint: Blueprint
  private let context: ForgeContext
  private let connections: NodeConnections
  private let command: String
  private let drains: Bool
  private let wiping: [NodeName]

  /// `command` names the run in the journal; `drains` and `wiping` are those of `Planner`.
  package init(
    _ wanted: WantedCluster, context: ForgeContext, command: String = "up", drains: Bool = true,
    wiping: [NodeName] = []
  ) {
    self.blueprint = Blueprint(wanted)
    self.context = context
    self.connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    self.command = command
    self.drains = drains
    self.wiping = wiping
  }

  /// A plan, with the observations that its steps need.
  struct Prepared: Sendable {
    let plan: Plan
    fileprivate let hosts: [String: HostFacts]
    fileprivate let servedInstaller: SHA256Sum?
    fileprivate let extent: RunExtent
  }

  private var spec: ClusterSpec { blueprint.wanted.spec }

  /// Observes and plans; changes nothing.
  package func plan(
    _ extent: RunExtent = .cluster(until: .health)
  ) async throws(ForgeError) -> Plan {
    try await connections.closing { () async throws(ForgeError) in
      try await prepare(extent, awaitingShutdowns: false).plan
    }
  }

  /// The command `up`: plans and runs, and reimages the nodes that nothing else repairs once the
  /// operator has confirmed that.
  package func run(
    _ extent: RunExtent = .cluster(until: .health), delegate: some RunDelegate
  ) async throws -> RunReport {
    let prepared = try await prepare(extent)
    guard !prepared.plan.reimages.isEmpty else {
      return try await delegate.supervise { try await run(prepared, show: $0) }
    }
    // The confirmation may take long, and the nodes get new host keys.
    await connections.close()
    delegate.showRefusals(of: prepared.plan)
    return try await Wipe(blueprint.wanted, context: context).run(
      prepared.plan.reimages.compactMap(spec.node), extent, delegate: delegate)
  }

  /// Plans and runs; a plan that needs a reimage is refused.
  func run(
    _ extent: RunExtent = .cluster(until: .health), show: @Sendable (Plan) -> Void = { _ in }
  ) async throws(ForgeError) -> RunReport {
    try await run(try await prepare(extent), show: show)
  }

  /// Observes and plans, and leaves the connections open for the run.
  func prepare(_ extent: RunExtent = .cluster(until: .health), awaitingShutdowns: Bool = true)
    async throws(ForgeError) -> Prepared
  {
    let observer = Observer(blueprint: blueprint, context: context, connections: connections)
    let observed = try await observer.observe(
      without: extent.unasked(of: spec), awaitingShutdowns: awaitingShutdowns)
    let planner = Planner(blueprint.wanted, observed: observed, drains: drains, wiping: wiping)
    var served: SHA256Sum?
    if let node = spec.bootstrap, case .facts(let facts)? = observed.nodes[node.name] {
      served = facts.served
    }
    return Prepared(
      plan: planner.plan(extent), hosts: observed.hosts, servedInstaller: served, extent: extent)
  }

  /// Runs a plan; if a step finds it outdated, plans and runs once more.
  ///
  /// Throws a plan's first refusal; failures of steps are in the report.
  func run(
    _ prepared: Prepared, show: @Sendable (Plan) -> Void = { _ in }
  ) async throws(ForgeError) -> RunReport {
    let report = try await execute(prepared, show: show)
    let isOutdated = report.records.contains { $0.failure?.disposition == .replan }
    guard isOutdated, !context.stop.isRaised else { return report }
    return try await execute(try await prepare(prepared.extent), show: show)
  }

  /// Runs a plan of another command once.
  func run(
    _ plan: Plan, hosts: [String: HostFacts] = [:], show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    try await execute(
      Prepared(plan: plan, hosts: hosts, servedInstaller: nil, extent: .cluster(until: .health)),
      show: show)
  }

  private func execute(
    _ prepared: Prepared, show: @Sendable (Plan) -> Void
  ) async throws(ForgeError) -> RunReport {
    try await connections.closing { () async throws(ForgeError) in
      let plan = prepared.plan
      show(plan)
      if let refusal = plan.refusals.first { throw refusal }
      let runner = StepRunner(
        plan, blueprint: blueprint, context: context, connections: connections,
        hosts: prepared.hosts, servedInstaller: prepared.servedInstaller)
      let limits = spec.parallel(on: prepared.hosts)
      return await Engine.run(plan, of: spec.name, within: limits, as: command, context) {
        (step, deadline) async throws(ForgeError) in try await runner.run(step, until: deadline)
      }
    }
  }
}
