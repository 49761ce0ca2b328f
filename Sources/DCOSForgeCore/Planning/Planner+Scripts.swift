import ForgeModel
import ForgeNodeProtocol

extension Planner {
  /// The steps for the operator's scripts that have not succeeded on their nodes.
  ///
  /// A script may restart anything. So where DC/OS runs, masters take turns and stop at the first
  /// failure; and masters and the bootstrap node wait for the agents that depend on them.
  func scriptSteps(_ situations: [Situation]) -> [PlannedStep] {
    guard !spec.site.scripts.isEmpty else { return [] }
    let agents = spec.nodes.filter(\.role.isAgent).flatMap {
      [StepID(.upgradeAgent, $0.name), StepID(.join, $0.name)]
    }
    return ScriptSpec.Phase.allCases.flatMap { phase in
      let isAfter = phase == .afterInstall
      let kind: StepKind = isAfter ? .postScripts : .preScripts
      var lastMaster: [StepID] = []
      return situations.compactMap { situation -> PlannedStep? in
        let node = situation.node
        let due = blueprint.scripts(phase, on: node).filter {
          situation.facts?.scripts.contains($0.digest) != true
        }
        guard !due.isEmpty, !situation.isAssumedInstalled else { return nil }
        // An existing machine with another address stays as it is.
        var requires = isAfter || node.existing == nil ? [] : [StepID(.ipDetect, node.name)]
        if node.role == .master, isAfter || situation.facts?.dcos.isFinished == true {
          requires += lastMaster
          lastMaster = [StepID(kind, node.name)]
        }
        let names = due.map(\.name).joined(separator: ", ")
        return step(
          kind, node.name, reason: "to run: \(names)", requires: requires,
          after: isAfter && !node.role.isAgent ? agents : [])
      }
    }
  }
}
