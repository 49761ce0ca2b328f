import ForgeModel
import ForgeNodeProtocol

/// A planner for the restarts that put a changed proxy or CA certificates to use on running nodes.
struct SitePlanner {
  let nodeStates: [NodeState]
  let step: StepFactory

  /// The steps, for one master at a time and then the agents in batches. A reboot needs none.
  var steps: [PlannedStep] {
    guard step.request.command.canRunStep(.restartServices) else { return [] }
    let due = nodeStates.filter {
      $0.facts?.staleUnits.isEmpty == false && $0.node.role != .bootstrap && !$0.keepsSystemSetup
        && !$0.needsRollingRestart
    }
    let states = Dictionary(uniqueKeysWithValues: due.map { ($0.node.name, $0) })
    let masters = due.masters.map(\.node)
    let agents = step.spec.batched(due.map(\.node).filter(\.role.isAgent))
    let order =
      masters.indices.map { (masters[$0], masters[..<$0].suffix(1)) }
      + agents.map { ($0.agent, $0.before.isEmpty ? masters.suffix(1) : $0.before) }
    return order.compactMap { node, before in states[node.name].map { restart($0, after: before) } }
  }

  private func restart(_ nodeState: NodeState, after nodes: ArraySlice<NodeSpec>) -> PlannedStep {
    let name = nodeState.node.name
    let units = nodeState.facts?.staleUnits ?? []
    var restart = step(
      .restartServices(name, units: units),
      reason: "proxy or ca_certificates not in use by \(units.joined(separator: ", "))",
      requires: nodes.map { StepID(.restartServices, $0.name) })
    restart.losses = units.map {
      $0 == Preparation.dockerUnit
        ? Loss(.interrupt, .containers, of: name, "all Docker containers, for a restart of Docker")
        : Loss(.interrupt, .services, of: name, "\($0); tasks keep running")
    }
    return restart
  }

  var warnings: [String] {
    let site = step.spec.site
    let kept = nodeStates.filter { $0.keepsSystemSetup && $0.facts?.staleUnits.isEmpty == false }
    guard !kept.isEmpty, site.proxy != nil || !site.certificates.isEmpty else { return [] }
    return [
      "\(kept.map(\.node.name.description).brief): proxy and ca_certificates are not applied, "
        + "because imported nodes keep their own settings"
    ]
  }
}
