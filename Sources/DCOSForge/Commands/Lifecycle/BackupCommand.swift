import ArgumentParser
import DCOSForgeCore
import ForgeEngine
import ForgeKeys
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeReporting
import ForgeState
import ForgeSupport
import FoundationEssentials

/// Saves the masters' data.
struct BackupCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup",
    abstract: "Save ZooKeeper, the IAM database, etcd and the configuration in one archive.",
    discussion: """
      The cluster keeps its quorum. The archive also lists apps, pods and jobs, has a manifest and \
      checksums, and is read back after the download. It holds secrets and has mode 0600. The \
      data of tasks on agents are not part of it. See docs/backup.md.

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
    let (archive, missing) = try await session.locked("backup", lock) { session in
      let path = try file?.asPath ?? defaultPath(session)
      let backup = Backup(session.spec, keys: session.keys, context: try session.context())
      return try await withInterrupts {
        try await backup.run(to: path, progress: Console.standard.printProgress)
      }
    }
    if !missing.isEmpty {
      Console.standard.printNote(
        "warning: the backup lacks \(missing): a scheduler did not respond; restore does not "
          + "need these files")
    }
    guard self.session.output == .text else {
      let record = BackupRecord(cluster: session.spec.name, archive, missing: missing)
      return Console.standard.printData(try record.prettyJSON())
    }
    Console.standard.printNote(
      "Saved \(archive.stores.joined(separator: ", ")) and the configuration of DC/OS "
        + "\(archive.release): \(ByteCount(bytes: archive.file.content.count).rounded), verified. "
        + "The archive holds secrets and has mode 0600.")
    Console.standard.printResult(archive.path)
  }

  private func defaultPath(_ session: Session) throws -> String {
    try PrivateFile.makeFolder(session.folder.backupsPath)
    let now = Date(timeIntervalSince1970: Double(session.clock.wallMilliseconds) / 1000)
    let name = now.formatted(Date.ISO8601FormatStyle(timeSeparator: .omitted))
    return "\(session.folder.backupsPath)/\(name).tar.gz"
  }
}
