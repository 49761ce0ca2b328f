import ForgeDCOS
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol

/// A planner that applies changed Mesos attributes to one agent at a time.
struct AttributePlanner {
  let spec: ClusterSpec
  let request: Request
  let nodeStates: [NodeState]
  let step: StepFactory

  /// The steps, with unfinished changes first, so that a failed change reaches no other agent.
  var steps: [PlannedStep] {
    guard request.command.canRunStep(.attributes) else { return [] }
    // In DC/OS 1.11, the Mesos agent of a drained node is stopped, and could not confirm a change.
    let agents = nodeStates.filter {
      $0.node.role.isAgent && ($0.drain == nil || spec.dcos.version.honorsMaintenance)
    }
    let ordered =
      agents.filter { $0.facts?.attributes?.pending != nil }
      + agents.filter { $0.facts?.attributes?.pending == nil }
    var previous = step.upgradingAgents.map { StepID(.upgradeAgent, $0.name) }
    return ordered.compactMap { nodeState in
      guard let (changes, restart) = attributeChange(nodeState) else { return nil }
      let name = nodeState.node.name
      let effect =
        switch restart {
        case .replace: "ends its tasks, new agent ID"
        case .extend: "restarts the Mesos agent, tasks keep running"
        default: "no restart needed"
        }
      let subject = changes.isEmpty ? "set on the node, not confirmed yet" : changes.brief
      var step = step(.attributes, name, reason: "\(subject); \(effect)", requires: previous)
      if restart != nil { step.losses = [Loss(.interrupt, .services, of: name, "the Mesos agent")] }
      if restart == .replace {
        step.losses += [.tasks(on: name, nodeState.agent), .agentID(of: name)]
      }
      previous = [step.id]
      return step
    }
  }

  private func attributeUpdate(_ nodeState: NodeState) -> AttributeUpdate? {
    nodeState.facts?.attributes.map {
      AttributeUpdate($0, of: nodeState.node, vm: nodeState.vm?.record, in: spec)
    }
  }

  private func attributeChange(_ nodeState: NodeState) -> ([String], AttributeRequest.Part?)? {
    let node = nodeState.node
    if let update = attributeUpdate(nodeState), update.isDue {
      return (update.changes(nodeState.agent), update.restart(nodeState.agent))
    }
    // For an agent that is off, the VM's metadata gives its current Mesos attributes, and the plan
    // assumes that changing them needs a new agent ID.
    guard let metadata = nodeState.retainedMetadata else { return nil }
    let changes = AttributeUpdate.changes(
      from: AgentAttributes(metadata.parts[.attributes] ?? ""), to: AgentAttributes(node.attributes)
    )
    if changes.isEmpty { return nil }
    return (
      changes,
      nodeState.facts?.attributes == nil && nodeState.facts?.dcos != .absent ? .replace : nil
    )
  }

  var warnings: [String] {
    guard request.command.canRunStep(.attributes) else { return [] }
    let drifted = nodeStates.compactMap { nodeState -> String? in
      guard let drift = attributeUpdate(nodeState)?.drift, !drift.isEmpty else { return nil }
      return "\(nodeState.node.name) (\(drift.brief))"
    }
    guard !drifted.isEmpty else { return [] }
    let forget = AdvisedCommand.onNode("truncate -s 0 /var/lib/dcosforge/attributes-applied")
    return [
      "attributes that may have been set by hand are left alone on \(drifted.brief); to apply the "
        + "cluster file, run \(command: forget), then \(dcosforge: "up")"
    ]
  }
}
