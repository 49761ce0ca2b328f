import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// Changed attributes, one agent at a time.
extension Planner {
  /// An agent whose change is unfinished goes first, so that a second run stops there too.
  func attributeSteps(_ situations: [Situation]) -> [PlannedStep] {
    guard command.may(.attributes) else { return [] }
    let agents = situations.filter(\.node.role.isAgent)
    let ordered =
      agents.filter { $0.facts?.attributes?.pending != nil }
      + agents.filter { $0.facts?.attributes?.pending == nil }
    var previous = upgrade.nodes.filter(\.role.isAgent).map { StepID(.upgradeAgent, $0.name) }
    return ordered.compactMap { situation in
      guard let (changes, restart) = attributeChange(situation) else { return nil }
      let name = situation.node.name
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
        step.losses += [tasks(on: name)] + losses(of: .resetAgent, on: name)
      }
      previous = [step.id]
      return step
    }
  }

  private func attributeUpdate(_ situation: Situation) -> AttributeUpdate? {
    situation.facts?.attributes.map {
      AttributeUpdate($0, of: situation.node, vm: situation.vm?.record, in: spec)
    }
  }

  private func attributeChange(_ situation: Situation) -> ([String], AttributeRequest.Part?)? {
    let node = situation.node
    if let update = attributeUpdate(situation), update.isDue {
      let agent = observed.agents[node.name]
      return (update.changes(agent), update.restart(agent))
    }
    // The metadata speaks for an agent that is off, and the worst is assumed.
    let own = situation.transition.makes ? nil : situation.vm?.mark
    guard let mark = situation.returns ? returningMark(of: node) : own else { return nil }
    let changes = AttributeUpdate.changes(
      from: AgentAttributes(mark.parts[.attributes] ?? ""), to: AgentAttributes(node.attributes))
    if changes.isEmpty { return nil }
    return (
      changes,
      situation.facts?.attributes == nil && situation.facts?.dcos != .absent ? .replace : nil
    )
  }

  func attributeWarnings(_ situations: [Situation]) -> [String] {
    guard command.may(.attributes) else { return [] }
    let drifted = situations.compactMap { situation -> String? in
      guard let drift = attributeUpdate(situation)?.drift, !drift.isEmpty else { return nil }
      return "\(situation.node.name) (\(drift.brief))"
    }
    guard !drifted.isEmpty else { return [] }
    return [
      "attributes that may have been set by hand are left alone on \(drifted.brief); to apply the "
        + "cluster file, run `dcosforge exec NODE -- truncate -s 0 "
        + "/var/lib/dcosforge/attributes-applied`, then `dcosforge up`"
    ]
  }
}
