import ArgumentParser
import ForgeClusterAccess
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeWorkflows

struct SnapshotDeleteCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete",
    abstract: "Delete a snapshot and list the remaining ones; the cluster keeps running.",
    discussion: """
      Examples:
        dcosforge snapshot delete before-upgrade
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var confirmation: Confirmation

  @Argument(help: ArgumentHelp("The snapshot's name.", valueName: "name"))
  var name: SnapshotName

  func run() async throws {
    let session = try self.session.open()
    let name = name.text
    if dryRun.isOn {
      return try await session.dryRun(
        Request(.snapshot(.delete, name: name)), as: self.session.output)
    }
    let policy = LeasePolicy(freesSpace: true)
    let left = try await session.locked(.snapshot, lock, policy: policy) { session in
      let delegate = try session.quietDelegate(confirmation, self.session.output)
      let snapshots = Snapshots(session.spec, keys: session.keys, context: delegate.view.context)
      try await snapshots.delete(name, delegate: delegate)
      return try await snapshots.list()
    }
    try self.session.output.print(SnapshotResult(cluster: session.spec.name, left))
  }
}
