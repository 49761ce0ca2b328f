import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// A Mesos agent's ID and reservations, kept in a pool volume while the agent has no system disk. A
/// data disk would not do, because it may be full and tasks can write to it.
struct AgentCheckpoint {
  private let agent: NodeSpec
  private let context: StepContext
  private let volume: VolumeID

  /// A generous limit in bytes. A checkpoint without executors takes only a few KiB.
  private static let sizeLimit = 16 << 20
  /// A zeroed header, because libvirt guesses a volume's format from its first bytes, which a node
  /// must not control.
  private static let header = [UInt8](repeating: 0, count: 512)

  init(_ agent: NodeSpec, _ context: StepContext) {
    self.agent = agent
    self.context = context
    volume = VolumeID(
      context.blueprint.volumes(agent).checkpoint, in: context.blueprint.identity.poolName,
      on: context.machines.placement[agent.name])
  }

  /// Saves the checkpoint. The agent cannot start on this system disk until ``resumeAgent()``.
  func save() async throws(ForgeError) {
    _ = try await run(.saveAgent(agent.role))
    let archive = try await context.connections.with(agent) {
      (connection) async throws(ForgeError) in
      try await connection.download(
        MesosRepair.checkpointPath, limit: Self.sizeLimit, timeout: context.limits.transfer)
    }
    try await context.gate.upload(Self.header + archive, as: volume.name, on: volume.hypervisor)
  }

  /// Restores the checkpoint, and returns the node's description of what it did.
  func restore(_ metadata: VMMetadata) async throws(ForgeError) -> String {
    let hypervisor = try context.machines.hypervisor(of: agent)
    if try await !hypervisor.volumes([volume.name], in: volume.pool).isEmpty {
      let stored = try await hypervisor.downloadVolume(
        volume.name, in: volume.pool, limit: Self.header.count + Self.sizeLimit)
      try await context.upload(
        LocalArtifact(bytes: Array(stored.dropFirst(Self.header.count))),
        to: MesosRepair.checkpointPath, mode: 0o600, on: agent)
    }
    return try await run(.restoreAgent(mounts: metadata.dataDisks.map(\.mount)))
  }

  func resumeAgent() async throws(ForgeError) {
    _ = try await run(.resumeAgent(agent.role))
  }

  func discard() async throws(ForgeError) { try await context.gate.erase(volume) }

  private func run(_ part: MesosRepair) async throws(ForgeError) -> String {
    try await context.run(part, on: agent, timeout: context.deadline.since(context.now)).detail
  }
}
