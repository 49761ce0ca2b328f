package import ForgeModel

extension Planner {
  /// One of these kept disks for each agent that can never return once they are erased.
  func lastDisksOfAgents(among erased: [KeptDisk]) -> [KeptDisk] {
    let ids = Set(erased.map(\.id))
    let staying =
      keptDisks.filter { !ids.contains($0.id) }.map { ($0.node, $0.generation, $0.mark?.agentID) }
      + owned.map { ($0.mark.node, $0.mark.generation, $0.mark.agentID) }
    let stayingIDs = Set(staying.compactMap(\.2))
    var generations: [NodeName: Set<Int>] = [:]
    for (node, generation, _) in staying { generations[node, default: []].insert(generation) }
    return erased.filter { disk in
      // Only agents can leave the cluster file.
      let role = disk.mark?.role ?? spec.node(disk.node)?.role ?? .agent
      return role.isAgent && disk.mark?.agentID.map(stayingIDs.contains) != true
        && generations[disk.node, default: []].insert(disk.generation).inserted
    }
  }

  /// The drain of an agent that has no VM, and whose kept disks `wipe` erases.
  func drainOfKeptDisks(of node: NodeName, after masters: [StepID]) -> [PlannedStep] {
    guard erasesLeftovers(of: node) else { return [] }
    let disks = lastDisksOfAgents(among: keptDisks.filter { $0.node == node })
    var step = step(.drain, node, reason: "its kept disks are erased", after: masters)
    step.arguments = .drain(keptAgents: disks.compactMap(\.mark))
    return disks.isEmpty ? [] : [step]
  }
}

extension Loss {
  static func markGone(_ node: NodeName) -> Loss {
    Loss(.markGone, .agent, of: node, "the agent's ID in Mesos")
  }
}

extension StepOutcome {
  package static func notMarkedGone(
    _ node: NodeName, _ reason: String = "its agent ID is not recorded"
  ) -> StepOutcome {
    let warning =
      "\(node) is not marked gone: \(reason); if its tasks stay unreachable, "
      + "run `dcos node decommission` with their agent ID"
    return .unchanged("not marked gone", warnings: [warning])
  }
}
