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
    try await prepare(extent, for: blueprint, awaitingShutdowns: awaitingShutdowns)
  }

  private func prepare(_ extent: RunExtent, for blueprint: Blueprint, awaitingShutdowns: Bool)
    async throws(ForgeError) -> Prepared
  {
    let spec = blueprint.wanted.spec
    let observer = Observer(blueprint: blueprint, context: context, connections: connections)
    var observed = try await observer.observe(
      without: extent.unasked(of: spec), awaitingShutdowns: awaitingShutdowns,
      forRemoval: !wiping.isEmpty || !blueprint.wanted.reimaging.isEmpty)
    if command == .up, wiping.isEmpty { observed.agentList = await observer.agentList(observed) }
    let planner = Planner(
      blueprint.wanted, observed: observed, for: command, drains: drains, wiping: wiping,
      rebooting: rebooting)
    let plan = planner.plan(extent)
    if let missing = blueprint.wanted.missingFile(for: plan) {
      await connections.close()
      let wanted = try await blueprint.wanted.obtaining(missing, planner, context)
      return try await prepare(extent, for: Blueprint(wanted), awaitingShutdowns: awaitingShutdowns)
    }
    var served: SHA256Sum?
    if let node = spec.bootstrap, case .facts(let facts)? = observed.nodes[node.name] {
      served = facts.served
    }
    return Prepared(
      plan: plan, blueprint: planner.blueprint, connections: connections,
      hosts: observed.hosts, servedInstaller: served)
  }
}

extension WantedCluster {
  /// With the file downloaded; throws category `configuration` if it cannot be had.
  func obtaining(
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
      error.next = planner.moves(avoiding: missing.file) + error.next
      throw error
    }
  }
}
