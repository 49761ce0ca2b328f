import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Observes a cluster and plans for it; changes nothing.
struct PlanBuilder: Sendable {
  private let blueprint: Blueprint
  let context: ForgeContext
  let connections: NodeConnections
  let command: Command
  private let drains: Bool
  private let wiping: [NodeName]
  let rebooting: Set<NodeName>

  init(
    _ wanted: WantedCluster, context: ForgeContext, for command: Command, drains: Bool,
    wiping: [NodeName], rebooting: Set<NodeName>
  ) {
    self.blueprint = Blueprint(wanted)
    self.context = context
    self.connections = NodeConnections(wanted.spec, keys: wanted.keys, shell: context.shell)
    self.command = command
    self.drains = drains
    self.wiping = wiping
    self.rebooting = rebooting
  }

  /// Leaves the connections open for the run.
  func prepare(_ extent: RunExtent, awaitingShutdowns: Bool = true)
    async throws(ForgeError) -> Prepared
  {
    let spec = blueprint.wanted.spec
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
