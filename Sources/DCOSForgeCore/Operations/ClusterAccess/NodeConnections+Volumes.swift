package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The questions of a `VolumeComparison`. A node that cannot be asked has no entry in the answer.
extension NodeConnections {
  package nonisolated func checkpointedVolumes(of agents: [NodeSpec]) async
    -> [NodeName: Set<String>]
  {
    await volumes(VolumesRequest.checkpointed, on: agents, timeout: queryTimeout)
  }

  /// Returns those of the volumes that each master's ZooKeeper would load from its files.
  package nonisolated func knownVolumes(
    among ids: Set<String>, on masters: [NodeSpec], timeout: Duration
  ) async -> [NodeName: Set<String>] {
    guard !ids.isEmpty else { return [:] }
    let task = UnknownVolumesRequest(among: ids.sorted())
    return await volumes(task, on: masters, timeout: timeout).mapValues { unknown in
      ids.filter { !unknown.contains($0.shortened(to: 255).escaped) }
    }
  }

  private nonisolated func volumes(
    _ task: some NodeTask<SystemVolumes>, on nodes: [NodeSpec], timeout: Duration
  ) async -> [NodeName: Set<String>] {
    await onEach(nodes, atOnce: 64) { (node) async throws(ForgeError) in
      Set(try await self.run(task, on: node, timeout: timeout).ids)
    }.compactMapValues { try? $0.get() }
  }
}
