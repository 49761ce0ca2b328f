package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// Work that a run or a loss has left, and that no component's check shows. Steps and `wait` ignore
/// it, because waiting does not finish it.
extension ClusterHealth {
  /// The running agents that `drain` has not been seen to close and empty.
  package var unfinishedDrains: [NodeName] {
    nodes.filter { $0.drain?.isFinished == false && $0.machine == .domain(.running) }.map(\.node)
  }

  /// An error for each piece of such work, with the way to end it.
  package func unfinishedWork(of cluster: String) -> [ForgeError] {
    let drains = unfinishedDrains.map { agent in
      ForgeError(
        .refused, "its drain is unfinished", on: "\(agent)",
        observed: "it is to be drained, but may still run tasks and take new ones",
        next: [
          .run(["drain", agent], to: "finish it"),
          .run(["drain", agent, "--undo"], to: "return it to service"),
        ], disposition: .final)
    }
    return (unfinishedRestore.map { [$0.error(on: cluster)] } ?? []) + drains
      + nodes.flatMap { node in node.runningPrograms.map { $0.stillRunning(on: node.node) } }
      + shortWorkloads.filter(\.lacksVolume).compactMap(\.shortage)
  }

  /// A phrase for each kind of such work.
  package var unfinishedWorkPhrases: [String] {
    let busy = nodes.filter { !$0.runningPrograms.isEmpty }.map(\.node)
    let waiting = shortWorkloads.filter(\.lacksVolume).map(\.id)
    return (unfinishedRestore == nil ? [] : ["a restore is unfinished"])
      + (unfinishedDrains.isEmpty ? [] : ["the drain of \(unfinishedDrains.nodeSet) is unfinished"])
      + (busy.isEmpty ? [] : ["a command or script still runs on \(busy.nodeSet)"])
      + (waiting.isEmpty ? [] : ["no agent has the volumes of \(waiting.brief)"])
  }

  package func countingUnfinishedWork() -> ClusterHealth {
    var health = self
    if isHealthy, !unfinishedWorkPhrases.isEmpty { health.verdict = .degraded }
    return health
  }
}
