import ArgumentParser
import DCOSForgeCore

/// Deletes a snapshot.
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

  @Argument(help: ArgumentHelp("The snapshot's name.", valueName: "name"))
  var name: SnapshotName

  func run() async throws {
    let (session, name) = (try self.session.open(), name.text)
    let left = try await session.locked("snapshot", lock) { session in
      let snapshots = Snapshots(session.spec, context: try session.context())
      try await snapshots.delete(name)
      return try await snapshots.list()
    }
    try SnapshotListCommand.show(left, of: session, as: self.session.output)
  }
}
