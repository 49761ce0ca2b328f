import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning

/// Brings a cluster to the state that its cluster file describes, or resumes an interrupted run.
package struct Up: Sendable {
  private let blueprint: Blueprint
  let context: ForgeContext
  private let connections: NodeConnections
  private let command: Command
  private let drains: Bool
  private let wiping: [NodeName]
  private let rebooting: Set<NodeName>

  /// All but the first two are those of `Planner`.
  package init(
    _ wanted: WantedCluster, context: ForgeContext, for command: Command = .up, drains: Bool = true,
    wiping: [NodeName] = [], rebooting: Set<NodeName> = []
  ) {
    self.blueprint = Blueprint(wanted)
    self.context = context
    self.connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    self.command = command
    self.drains = drains
    self.wiping = wiping
    self.rebooting = rebooting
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

  /// Plans and runs; nodes that nothing else repairs get new VMs once the operator has agreed.
  package func run(
    _ extent: RunExtent = .cluster(until: .health), delegate: some RunDelegate
  ) async throws -> RunReport {
    let prepared = try await prepare(extent)
    guard !prepared.plan.reimages.isEmpty else {
      return try await PlanRunner(command, context: context, delegate: delegate)
        .run(prepared) { () async throws(ForgeError) in try await prepare(extent) }
    }
    // The confirmation may take long, and the nodes get new host keys.
    await connections.close()
    delegate.showRefusals(of: prepared.plan)
    return try await Wipe(blueprint.wanted, context: context, for: command, rebooting: rebooting)
      .run(prepared.plan.reimages.compactMap(spec.node), extent, delegate: delegate)
  }

  /// Observes and plans, and leaves the connections open for the run.
  func prepare(_ extent: RunExtent = .cluster(until: .health), awaitingShutdowns: Bool = true)
    async throws(ForgeError) -> Prepared
  {
    let observer = Observer(blueprint: blueprint, context: context, connections: connections)
    var observed = try await observer.observe(
      without: extent.unasked(of: spec), awaitingShutdowns: awaitingShutdowns,
      forRemoval: !wiping.isEmpty)
    if command == .up, wiping.isEmpty { observed.agentList = await observer.agentList(observed) }
    let planner = Planner(
      blueprint.wanted, observed: observed, for: command, drains: drains, wiping: wiping,
      rebooting: rebooting)
    var served: SHA256Sum?
    if let node = spec.bootstrap, case .facts(let facts)? = observed.nodes[node.name] {
      served = facts.served
    }
    return Prepared(
      plan: planner.plan(extent), blueprint: blueprint, connections: connections,
      hosts: observed.hosts, servedInstaller: served)
  }
}
