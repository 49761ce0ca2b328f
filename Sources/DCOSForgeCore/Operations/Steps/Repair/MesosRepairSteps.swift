import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// A step that copies a surviving replica of Mesos's replicated log to masters that lost theirs.
struct CopyReplicatedLogStep: Step {
  /// The largest log to copy, in bytes. A Mesos registry of 10,000 agents takes about 10 MB.
  private static let sizeLimit = 512 << 20

  /// The master with the surviving replica, followed by those that receive a copy.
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

/// A step that makes an agent register with a new ID. The node refuses while it runs a task.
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
    try await run(repair, on: node, timeout: deadline.since(now)).detail
  }
}
