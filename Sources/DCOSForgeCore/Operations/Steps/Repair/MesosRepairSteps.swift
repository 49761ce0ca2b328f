import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// Copies a surviving replica of Mesos's log to masters that have lost theirs.
struct CopyReplicatedLogStep: Step {
  /// A registry of 10,000 agents has some 10 MB.
  private static let sizeLimit = 512 << 20

  /// The survivor, then those that get its replica.
  let masters: [NodeSpec]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let source = masters[0]
    let path = MesosRepair.archivePath
    _ = try await context.repair(.packLog, on: source)
    let archive = try await context.connections.with(source) {
      (connection) async throws(ForgeError) in
      try await connection.download(path, limit: Self.sizeLimit, timeout: context.limits.transfer)
    }
    _ = try await context.repair(.discardLog, on: source)
    var copies: [String] = []
    for master in masters.dropFirst() {
      try await context.upload(LocalArtifact(bytes: archive), to: path, mode: 0o600, on: master)
      let detail = try await context.repair(.installLog, on: master)
      copies.append("\(master.name)" + (detail.isEmpty ? "" : " (\(detail))"))
    }
    return .changed("copied from \(source.name) to \(copies.joined(separator: ", "))")
  }
}

/// Lets an agent register with a new ID; the node refuses if a task runs there.
struct ResetAgentStep: Step {
  let agent: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed(try await context.repair(.resetAgent(agent.role), on: agent))
  }
}

extension StepContext {
  fileprivate func repair(
    _ repair: MesosRepair, on node: NodeSpec
  ) async throws(ForgeError) -> String {
    let result = try await run(.repairMesos(repair), on: node, timeout: deadline.since(now))
    return try MaintenanceReport(result, of: "repairing Mesos", on: node.name).detail
  }
}
