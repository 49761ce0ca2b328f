import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Uploads the backup to a master and unpacks it next to the data in use; nothing stops yet.
struct StageBackupStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let restoration = context.restoration
    let (backup, space) = (
      restoration.backup, restoration.request(.space, on: master, of: context.spec)
    )
    let result = try await context.run(
      .restore(space), on: master, timeout: context.connections.queryTimeout)
    _ = try RestoreReport(result, on: master.name)
    try await context.upload(backup.file, to: RestoreRequest.archivePath, mode: 0o600, on: master)
    _ = try await context.restore(.stage, on: master)
    return .changed("unpacked \(backup.unpackedSize.rounded)")
  }
}
