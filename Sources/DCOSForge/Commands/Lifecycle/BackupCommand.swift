import ArgumentParser
import ForgeEngine
import ForgeKeys
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeReporting
import ForgeState
import ForgeSupport
import ForgeWorkflows
import FoundationEssentials

struct BackupCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup",
    abstract: "Save ZooKeeper, the IAM database, etcd and the configuration in one archive.",
    discussion: """
      Nothing stops or pauses. The archive also has Mesos's quotas, weights and maintenance \
      schedule, lists apps, pods and jobs, and is read back by the databases' own checksums. It \
      holds secrets and has mode 0600. The data of tasks on agents are not part of it. See \
      the backup guide (`man dcosforge`).

      Exit codes: 5 a master became unreachable; 6 the backup failed, or it was written without a \
      database that is down; 7 timed out; 8 the file already exists, or no master's ZooKeeper is \
      known to be serving.

      Examples:
        dcosforge backup
        dcosforge backup nightly.tar.gz
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions

  @Argument(
    help: ArgumentHelp(
      "The archive to write.", discussion: "Default: backups/TIME.tar.gz in the state directory.",
      valueName: "file"), completion: .file())
  var file: String?

  func run() async throws {
    let session = try self.session.open()
    let (archive, missing) = try await session.locked(.backup, lock) { session in
      let path = try file?.asPath ?? defaultPath(session)
      let backup = Backup(session.spec, keys: session.keys, context: try session.context())
      return try await backup.run(to: path, progress: Console.standard.printProgress)
    }
    let lacking = missing.split(separator: ", ").map(String.init)
    let databases = [("iam.sql", BackupStore.users), ("etcd.db", .etcd)]
      .filter { lacking.contains($0.0) }.map(\.1)
    let listings = lacking.filter { $0.hasSuffix(".json") }
    if !listings.isEmpty {
      Console.standard.printNote(
        "warning: the backup lacks \(listings.joined(separator: ", ")): Mesos or a scheduler did "
          + "not respond")
    }
    if !archive.unverified.isEmpty { Console.standard.printNote(archive.unverifiedWarning) }
    if self.session.output == .text {
      Console.standard.printNote(
        "Saved \(archive.stores.names) and the configuration of DC/OS \(archive.release): "
          + "\(ByteCount(bytes: archive.file.content.count).rounded)"
          + (archive.unverified.isEmpty ? ", verified" : "")
          + ". The archive holds secrets and has mode 0600.")
      Console.standard.printResult(archive.path)
    } else {
      let record = BackupRecord(cluster: session.spec.name, archive, missing: missing)
      Console.standard.printDocument(record)
    }
    guard databases.isEmpty else {
      throw ForgeError(
        .step, "the backup lacks \(databases.names)", on: archive.path,
        observed: "no master could dump it; the rest can be restored",
        next: [.repair], note: "then take another backup")
    }
  }

  private func defaultPath(_ session: Session) throws -> String {
    try PrivateFile.makeDirectory(session.stateDirectory.backupsPath)
    let now = Date(timeIntervalSince1970: Double(session.clock.wallMilliseconds) / 1000)
    let name = now.formatted(Date.ISO8601FormatStyle(timeSeparator: .omitted))
    return "\(session.stateDirectory.backupsPath)/\(name).tar.gz"
  }
}
