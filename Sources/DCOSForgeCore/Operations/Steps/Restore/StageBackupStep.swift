import ForgeClusterAccess
import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that marks a restore as begun on a master, and unpacks the backup next to the live data,
/// without stopping any service.
struct StageBackupStep: Step {
  let master: NodeSpec
  var replacesOverlay = false

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let restoration = context.restoration
    guard restoration.stores != [.mesos] else {
      _ = try await context.report(of: .begin, on: master)
      return .changed("nothing to unpack")
    }
    if restoration.stores.contains(.zooKeeper) { try await checkQuorumScript(context) }
    let backup = restoration.backup
    let space = restoration.request(.space, on: master, of: context.spec)
    _ = try await context.run(space, on: master)
    if !space.rebuilds { _ = try await context.report(of: .begin, on: master) }
    try await context.upload(backup.file, to: RestoreRequest.archivePath, mode: 0o600, on: master)
    _ = try await context.report(of: .stage, on: master, replacingOverlay: replacesOverlay)
    return .changed("unpacked \(backup.unpackedSize.rounded)")
  }

  /// Verifies that the quorum can be queried on this master, which the restore needs in order to
  /// finish. ZooKeeper itself may be down.
  private func checkQuorumScript(_ context: StepContext) async throws(ForgeError) {
    let round = await context.connections.readQuorum(context.spec.nodes(.master), on: [master])
    if let failure = round.failures.first {
      throw failure.addingAdvice("this run has replaced no data")
    }
  }
}
