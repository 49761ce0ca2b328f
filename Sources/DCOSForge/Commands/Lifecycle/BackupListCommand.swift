import ArgumentParser
import ForgeEngine
import ForgeFiles
import ForgeModel
import ForgePlanning
import ForgeReporting

struct BackupListCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List the backups with their age, size and parts, oldest first.",
    discussion: """
      Lists those in the state directory, and those that were written to a named file and are \
      still there. No node is contacted.
      Examples:
        dcosforge backup list -o json
      """)

  @OptionGroup var session: SessionOptions

  func run() async throws {
    let session = try self.session.open()
    let backups = try await BackupCatalog(session.stateDirectory)
      .list(progress: Console.standard.printProgress)
    let (cluster, now) = (session.spec.name, session.clock.wallMilliseconds)
    for warning in backups.compactMap({ $0.futureWarning(at: now) }) {
      Console.standard.printNote("warning: \(warning)")
    }
    try self.session.output.print(BackupResult(cluster: cluster, backups, at: now))
  }
}
