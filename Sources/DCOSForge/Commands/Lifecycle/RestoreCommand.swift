import ArgumentParser
import DCOSForgeCore
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeState

/// Puts a backup in the place of the masters' data.
struct RestoreCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore",
    abstract: "Replace the masters' data with a backup.",
    discussion: """
      Verifies the backup, shows what will change, and asks. The masters' services are down for \
      some minutes. The replaced data stay on the masters. If restore is interrupted, run it \
      again. Exit code 0 means that the cluster is healthy afterwards.

      Exit code 3: the archive is corrupt. Exit code 8: it is from another cluster or DC/OS \
      version, or the restore was not confirmed. Nothing has stopped in either case.

      Examples:
        dcosforge restore nightly.tar.gz
        dcosforge restore nightly.tar.gz --yes
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var verbosity: VerboseOptions
  @OptionGroup var confirmation: Confirmation

  @Argument(
    help: ArgumentHelp(
      "An archive from the backup command, or a pre-upgrade backup directory.", valueName: "backup"
    ),
    completion: .file())
  var backup: String

  @Flag(help: "Accept a backup with another cluster ID, as after reimaging all masters.")
  var force = false

  func run() async throws {
    let session = try self.session.open()
    Console.standard.printProgress("Verifying the backup …")
    let archive = try await BackupArchive.read(backup.asPath)
    let status = try await session.keepingEvidence("restore") {
      try await session.locked("restore", lock) { session in
        let view = try RunView(session, output: self.session.output, isVerbose: verbosity.verbose)
        let restore = Restore(
          archive, onto: session.spec, keys: session.keys, context: view.context)
        Console.standard.printNote(summary(archive, try await restore.check(force: force)))
        let delegate = TerminalDelegate(session: session, view: view, confirmation: confirmation)
        return try await restore.run(delegate: delegate).status
      }
    }
    if status == .success {
      Console.standard.printNote(
        "Restored; \(session.spec.name) is healthy. The replaced data are on the masters: "
          + "/var/lib/dcos/exhibitor/zookeeper/*/version-2.replaced-*")
      return
    }
    if status == .interrupted {
      Console.standard.printNote("The masters may stay stopped until you run restore again.")
    }
    throw ExitCode(status.rawValue)
  }

  private func summary(_ archive: BackupArchive, _ changes: [String]) -> String {
    let head =
      "\(archive.path) replaces \(archive.stores.joined(separator: ", ")); everything stored there "
      + "since \(archive.created ?? "the backup") will be lost."
    let lines = changes.isEmpty ? ["no app, pod or job differs"] : changes
    return ([head] + lines.map { "  " + $0 }).joined(separator: "\n")
  }
}
