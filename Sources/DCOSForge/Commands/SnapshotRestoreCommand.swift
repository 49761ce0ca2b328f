import ArgumentParser
import DCOSForgeCore
import ForgeModel

/// Goes back to a snapshot.
struct SnapshotRestoreCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore",
    abstract: "Give every machine back what it was when the snapshot was made.",
    discussion: """
      What happened on the nodes since then is lost. The cluster file must say what it said then: \
      the command ends when the cluster is healthy by it. Interrupted, it is run again.

      Exit codes: 7 the cluster was not healthy in time; 8 refused.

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
      "This takes every node back to \(name). What happened since then is lost.",
      in: opened, as: session.output
    ) { snapshots throws(ForgeError) in
      try await snapshots.restore(name)
      try await snapshots.checkLogin(with: opened.keys)
    }
  }
}
