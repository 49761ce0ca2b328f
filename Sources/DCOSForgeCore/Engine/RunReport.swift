package import ForgeModel
package import ForgePlanning

/// How far a run goes.
package enum RunExtent: Hashable, Sendable {
  /// The whole cluster up to the end of a stage.
  case cluster(until: Stage)
  /// These nodes, the masters and the bootstrap node up to the end of a stage; other agents are
  /// neither asked nor changed.
  case nodes([NodeName], until: Stage)
  /// Fresh machines of these nodes that answer, nothing else.
  case machines(of: [NodeName])

  /// The nodes that are not asked.
  package func unasked(of spec: ClusterSpec) -> Set<NodeName> {
    guard case .nodes(let names, _) = self else { return [] }
    return Set(spec.nodes.lazy.filter(\.role.isAgent).map(\.name)).subtracting(names)
  }
}

extension Planner {
  /// The plan of a run of that extent.
  package func plan(_ extent: RunExtent) -> Plan {
    switch extent {
    case .cluster(let stage), .nodes(_, let stage): plan().until(stage)
    case .machines(let nodes): machinesPlan(of: nodes)
    }
  }
}

/// What a run came to.
package struct RunReport: Sendable {
  /// The plan that was run.
  package var plan: Plan
  /// How each step went, in the order in which they ended.
  package var records: [StepRecord]
  /// How long it took.
  package var elapsed: Duration
  /// The losses that have happened.
  package var losses: [Loss] = []

  /// Throws what ended the run, for commands that report no more than that.
  package func check() throws(ForgeError) {
    if status == .interrupted { throw .stopped }
    if let failure = records.lazy.compactMap(\.failure).first { throw failure }
  }

  /// The exit code: an interruption, else that of the first failure, else success.
  package var status: ExitStatus {
    if records.contains(where: { $0.outcome == .stopped }) { return .interrupted }
    return records.lazy.compactMap(\.failure).first?.exitStatus ?? .success
  }
}
