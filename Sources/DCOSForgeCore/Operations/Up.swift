import ForgeSupport
import ForgePorts
import ForgeEvents
package import ForgePlanning
import ForgeNodeProtocol
import ForgeRendering
package import ForgeModel

/// Brings a cluster to what its file wants, or continues a run that was interrupted.
package struct Up: Sendable {
  private let blueprint: Blueprint
  private let context: ForgeContext
  private let connections: NodeConnections
  private let command: String
  private let drains: Bool
  private let wiping: [NodeName]

  /// Makes the operation for one wanted cluster.
  ///
  /// `command` is the operator's word for the run; `drains` and `wiping` are those of ``Planner``.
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

  /// A plan that can be run.
  package struct Prepared: Sendable {
    /// What would be done.
    package let plan: Plan
    fileprivate let hosts: [String: HostFacts]
    fileprivate let installer: SHA256Sum?
    fileprivate let extent: RunExtent
    /// Whether the run before found the world other than its plan took it for.
    fileprivate var isRepeated = false
  }

  /// Observes and plans; changes nothing.
  package func plan(
    _ extent: RunExtent = .cluster(until: .health)
  ) async throws(ForgeError) -> Plan {
    let plan = try await prepare(extent).plan
    await connections.close()
    return plan
  }

  /// Observes and plans, and keeps the connections for ``run(_:show:)-(Prepared,_)`` unless that
  /// would be refused; changes nothing.
  package func prepare(
    _ extent: RunExtent = .cluster(until: .health)
  ) async throws(ForgeError) -> Prepared {
    let observer = Observer(blueprint: blueprint, context: context, connections: connections)
    do throws(ForgeError) {
      let observed = try await observer.observe(without: extent.unasked(of: blueprint.wanted.spec))
      let planner = Planner(blueprint.wanted, observed: observed, drains: drains, wiping: wiping)
      let plan = planner.plan(extent)
      if !plan.refusals.isEmpty { await connections.close() }
      return Prepared(
        plan: plan, hosts: observed.hosts, installer: served(in: observed), extent: extent)
    } catch {
      await connections.close()
      throw error
    }
  }

  private func served(in observed: ObservedCluster) -> SHA256Sum? {
    guard let node = blueprint.wanted.spec.bootstrap,
      case .facts(let facts)? = observed.nodes[node.name]
    else { return nil }
    return facts.served
  }

  /// Observes, plans and runs the plan; see ``run(_:show:)-(Prepared,_)``.
  package func run(
    _ extent: RunExtent = .cluster(until: .health), show: @Sendable (Plan) -> Void = { _ in }
  ) async throws(ForgeError) -> RunReport {
    try await run(try await prepare(extent), show: show)
  }

  /// Runs a plan and closes the connections.
  ///
  /// Throws when the plan holds a refusal; what fails during the run is in the report. `show` gets
  /// the plan before its first step runs.
  package func run(
    _ prepared: Prepared, show: @Sendable (Plan) -> Void = { _ in }
  ) async throws(ForgeError) -> RunReport {
    let plan = prepared.plan
    show(plan)
    if let refusal = plan.refusals.first {
      await connections.close()
      throw refusal
    }
    let spec = blueprint.wanted.spec
    let runner = StepRunner(
      blueprint: blueprint, context: context, connections: connections,
      placement: plan.placement ?? Placement(spec, standing: [:], room: [:]),
      hosts: prepared.hosts, installer: Locked(prepared.installer),
      releases: plan.releases, planned: Set(plan.steps.compactMap(\.id.node)),
      unasked: plan.unasked, seeds: CloudInit(spec, keys: blueprint.wanted.keys))
    let limits = spec.parallel(on: prepared.hosts)
    let report = await Engine.run(plan, of: spec.name, within: limits, as: command, context) {
      (step, deadline) async throws(ForgeError) in try await runner.perform(step, deadline)
    }
    await connections.close()
    let isOutdated = report.records.contains { $0.failure?.disposition == .replan }
    guard isOutdated, !prepared.isRepeated, !context.stop.isRaised else { return report }
    var again = try await prepare(prepared.extent)
    again.isRepeated = true
    return try await run(again, show: show)
  }
}
