import ForgeModel

extension Planner {
  /// Whether Mesos may know an agent's VM, judged by the metadata alone.
  func mayHaveRegistered(_ agent: NodeSpec) -> Bool {
    guard let mark = vm(of: agent.name)?.mark, mark.pending.contains(.installation),
      mark.agentID == nil, !mark.isReimaging
    else { return true }
    // No agent is installed before the cluster's first quorum is verified.
    let awaitsFirstQuorum = spec.nodes(.master).allSatisfy { master in
      vm(of: master.name).map { $0.mark.awaitsProof && $0.mark.generation == 1 } ?? false
    }
    return mark.hasAnswered && !awaitsFirstQuorum
  }
}
