import ArgumentParser
import DCOSForgeCore
import ForgeModel

/// Goes back to a snapshot.
struct SnapshotRestoreCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore",
    abstract: "Revert every VM to a snapshot.",
    discussion: """
      All changes made on the nodes since the snapshot are lost. The cluster file must be as it \
      was when the snapshot was taken, because the command waits until the cluster is healthy \
      according to that file. If the command is interrupted, run it again.
      Exit codes: 7 timed out waiting for the cluster to become healthy; 8 refused.
      Examples:
        dcosforge snapshot restore before-upgrade
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var options: SnapshotOptions

  @Argument(help: ArgumentHelp("The snapshot's name.", valueName: "name"))
  var name: SnapshotName

  func run() async throws {
    let (name, opened) = (name.text, try session.open())
    try await Snapshots(opened.spec, context: opened.context()).checkRestore(
      name, with: opened.keys)
    try await options.run(
      "This reverts every node to \(name). All later changes are lost.",
      in: opened, as: session.output
    ) { snapshots throws(ForgeError) in
      try await snapshots.restore(name)
      try await snapshots.checkLogin(with: opened.keys)
    }
  }
}
