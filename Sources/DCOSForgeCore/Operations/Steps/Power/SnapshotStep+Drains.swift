import ForgeClusterAccess
import ForgeModel
import ForgePlanning

/// A drain describes the agent's hardware and not its disks, so it outlives a revert.
extension StepContext {
  /// Returns the agents' drains. If a killed restore has reverted an agent, only the pool's copy of
  /// its metadata has the drain, which is put back before anything rewrites that copy.
  func drainsToKeep(of vms: [VM]) async throws(ForgeError) -> [NodeName: DrainRecord] {
    var drains: [NodeName: DrainRecord] = [:]
    for (record, metadata) in vms where metadata.role.isAgent {
      drains[metadata.node] = metadata.drain
      guard metadata.drain == nil,
        let drain = try await machines.writer.copy(of: metadata, on: record.hypervisor)?.drain
      else { continue }
      drains[metadata.node] = drain
      try await reinstate(drain, of: metadata.node)
    }
    return drains
  }

  /// Records a drain as unfinished, because the reverted masters may have tasks on the agent.
  func reinstate(_ drain: DrainRecord?, of agent: NodeName) async throws(ForgeError) {
    guard var drain, let node = spec.node(agent) else { return }
    drain.isFinished = false
    machines.inventory.invalidate(agent)
    try await machines.record(.keptOut(drain), of: [node])
  }
}
