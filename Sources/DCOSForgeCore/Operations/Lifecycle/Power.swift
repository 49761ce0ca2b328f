import ForgeClusterAccess
package import ForgeEngine
import ForgeHealth
package import ForgeModel
package import ForgePlanning

/// Stops, starts or restarts VMs; needs neither the image nor the installer.
package struct Power: Sendable {
  private let action: PowerAction
  private let nodes: [NodeSpec]
  private let wanted: WantedCluster
  private let context: ForgeContext
  private let force: Bool

  /// `force` skips the quorum guard, and powers off guests that do not shut down.
  package init(
    _ action: PowerAction, _ nodes: [NodeSpec], of spec: ClusterSpec, keys: ClusterKeys,
    context: ForgeContext, drain: Bool = false, force: Bool = false
  ) {
    var wanted = WantedCluster(spec: spec, keys: keys)
    wanted.drainsAgents = drain
    self.action = action
    self.nodes = nodes
    self.wanted = wanted
    self.context = context
    self.force = force
  }

  private var spec: ClusterSpec { wanted.spec }

  /// Plans and runs; failures of steps are in the report.
  package func run(delegate: some RunDelegate) async throws -> RunReport {
    try await PlanRunner(action.command, context: context, delegate: delegate)
      .run(try await prepare()) { () async throws(ForgeError) in try await prepare() }
  }

  /// Observes and plans; throws what the quorum guard refuses.
  func prepare() async throws(ForgeError) -> Prepared {
    if let node = nodes.first(where: { $0.existing != nil }) {
      throw ForgeError(
        .refused, "cannot \(action.rawValue) a machine that dcosforge did not create",
        on: node.name.description, advice: "use its own hypervisor, or `dcosforge exec`",
        disposition: .final)
    }
    let blueprint = Blueprint(wanted)
    let connections = NodeConnections(spec, keys: wanted.keys, shell: context.shell)
    let observer = Observer(blueprint: blueprint, context: context, connections: connections)
    var observed = try await observer.observeHypervisors(awaitingShutdowns: !force)
    let on = Set(
      blueprint.identity.owned(among: observed.domains).filter(\.record.state.isOn).map(\.mark.node)
    )
    if action == .restart, !force, let refusal = stoppedRefusal(on: on) { throw refusal }
    let masters = nodes.filter { $0.role == .master && on.contains($0.name) }.map(\.name)
    if action != .start, !masters.isEmpty {
      let (quorum, order) = await connections.closing {
        await observer.readMasters(stopping: action == .stop ? masters : [])
      }
      observed.masterOrder = order
      if !force, let refusal = refusal(quorum, order: order, on: on) { throw refusal }
    }
    let plan = Planner(wanted, observed: observed, for: action.command).plan(
      action, of: nodes, mode: force ? .forced : .graceful)
    return Prepared(
      plan: plan, blueprint: blueprint, connections: connections, hosts: observed.hosts)
  }

  /// A restart waits for each node to rejoin, which takes a quorum.
  private func stoppedRefusal(on: Set<NodeName>) -> ForgeError? {
    let masters = spec.nodes(.master)
    let off = masters.filter { $0.existing == nil && !on.contains($0.name) }
    guard off.count > masters.count / 2, nodes.contains(where: { $0.role != .bootstrap }) else {
      return nil
    }
    return ForgeError(
      .refused, "cannot be restarted while most masters are off", on: spec.name,
      observed: "shut off: " + off.map(\.name.description).joined(separator: ", "),
      advice: "run `dcosforge start`", disposition: .final)
  }

  private func refusal(_ quorum: QuorumGuard, order: [NodeName], on: Set<NodeName>) -> ForgeError? {
    let selected = Set(nodes.map(\.name))
    let masters = order.filter(selected.contains)
    guard action == .stop else {
      // ZooKeeper decides whether to begin; each master's step then waits for every store.
      guard order.count > 1, let first = masters.first, on.contains(first) else { return nil }
      return quorum.refusal(restarting: first, of: spec)
    }
    // Nothing is left that needs ZooKeeper.
    let isWhole = spec.members.allSatisfy {
      selected.contains($0.name) || $0.existing == nil && !on.contains($0.name)
    }
    let isEverything = spec.nodes.allSatisfy { selected.contains($0.name) || $0.existing != nil }
    return isWhole || isEverything && masters.count == order.count
      ? nil : quorum.refusal(stopping: masters, of: spec)
  }
}
