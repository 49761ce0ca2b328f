import ArgumentParser
import ForgeEngine
import ForgeFiles
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeReporting
import ForgeWorkflows

struct BackupCreateCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create",
    abstract: "Save ZooKeeper, the IAM database, etcd and the configuration in one archive.",
    discussion: """
      Nothing stops or pauses. The archive also has Mesos's quotas, weights and maintenance \
      schedule, and lists apps, pods and jobs. It is read back, and must hold all that ZooKeeper \
      had committed when the backup began. It holds secrets, and gets mode 0600. The data of tasks \
      on agents are not part of it. See the backup guide (`man dcosforge`).

      Exit codes: 5 a master became unreachable; 6 the backup failed, or it was written without a \
      database that is down; 7 timed out; 8 the file already exists, or no master's ZooKeeper is \
      known to be serving.

      Examples:
        dcosforge backup create nightly.tar.gz
        dcosforge backup create --keep 14
      """)

  /// Words that are likelier meant as a subcommand than as the name of a file of secrets.
  private static let verbs: Set = [
    "check", "clean", "create", "delete", "describe", "get", "help", "info", "inspect", "list",
    "ls", "prune", "remove", "restore", "rm", "show", "status", "verify",
  ]

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions

  @Option(
    help: ArgumentHelp(
      "Once the new archive is verified, delete all but this many scheduled ones.",
      discussion: """
        These are the archives that were written without a file name. The last complete one always \
        stays, and all do while a restore is unfinished. Default: nothing is deleted.
        """, valueName: "count"))
  var keep: Int?

  @Flag(
    help: ArgumentHelp(
      "First make ZooKeeper rewrite its files from memory.",
      discussion: "For deleted or damaged files; takes up to 200,000 writes to a temporary znode."))
  var newSnapshot = false

  @Argument(
    help: ArgumentHelp(
      "The archive to write.", discussion: "Default: backups/TIME.tar.gz in the state directory.",
      valueName: "file"), completion: .file())
  var file: String?

  func validate() throws {
    if let keep, keep < 1 { throw ValidationError("--keep must be at least 1.") }
    if keep != nil, file != nil {
      throw ValidationError("--keep limits the archives in the state directory; omit the file.")
    }
    if let file, Self.verbs.contains(file) {
      throw ValidationError(
        "'\(file)' looks like a command. The subcommands, create and list, come directly after "
          + "backup. For a file of that name, write ./\(file).")
    }
  }

  func run() async throws {
    let named = try file?.asFilePath()
    let session = try self.session.open()
    let (archive, deleted) = try await session.locked(.backup, lock) { session in
      let catalog = BackupCatalog(session.stateDirectory)
      let time = session.clock.wallMilliseconds
      let progress = Console.standard.printProgress
      let backup = Backup(session.spec, keys: session.keys, context: try session.context())
      catalog.removeLeftovers()
      let (archive, danger) = try await backup.run(
        to: named ?? catalog.newPath(at: time), needsNewSnapshot: newSnapshot, progress: progress)
      if let danger { Console.standard.printWarning(danger) }
      let stored = catalog.add(archive, as: named == nil ? .scheduled : .named, at: time)
      guard let keep else { return (archive, [String]()) }
      if var reason = await backup.reasonToKeepAll() {
        reason.summary += ", so --keep deletes nothing"
        Console.standard.printWarning(reason)
        return (archive, [])
      }
      return (archive, try await catalog.prune(after: stored, keeping: keep, progress: progress))
    }
    try report(archive, deleted: deleted, of: session.spec.name)
  }

  private func report(_ archive: BackupArchive, deleted: [String], of cluster: String) throws {
    let contents = StoredBackup.Contents(archive)
    let listings = contents.missing.filter { $0.hasSuffix(".json") }
    if !listings.isEmpty {
      Console.standard.printNote(
        "warning: the backup lacks \(listings.joined(separator: ", ")): Mesos or a scheduler did "
          + "not respond")
    }
    if !contents.isVerified { Console.standard.printNote(archive.unverifiedWarning) }
    let summary =
      "Saved \(archive.stores.names) and the configuration of DC/OS \(archive.release): "
      + "\(ByteCount(bytes: archive.file.content.count).rounded)"
      + (contents.isVerified ? ", verified" : "")
      + ". The archive holds secrets and has mode \(LocalFile.mode(of: archive.path))."
    try session.output.print(
      BriefResult(
        [archive.path], notes: [summary] + deleted.map { "Deleted \($0)" },
        record: BackupRecord(cluster: cluster, archive, deleted: deleted)))
    guard contents.missingDatabases.isEmpty else {
      throw ForgeError(
        .step, "the backup lacks \(contents.missingDatabases.names)", on: archive.path,
        observed: "no master could dump it; the rest can be restored",
        next: [.repair], note: "then take another backup")
    }
  }
}
