import ArgumentParser
import ForgeEngine
import ForgeFiles
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeReporting
import ForgeWorkflows

struct RestoreCommand: AsyncParsableCommand, ChangingCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore",
    abstract: "Replace the masters' data with a backup.",
    discussion: """
      Verifies the backup, shows what will change and which tasks will be killed, and asks. When \
      ZooKeeper is restored, the masters' services are down for some minutes. The replaced data \
      stay on the masters. If restore is interrupted, run it again. Exit code 0 means that the \
      cluster is then healthy.

      Exit code 3: the archive is corrupt. Exit code 8: it is from another cluster or DC/OS \
      version, persistent volumes would be destroyed, or the restore was not confirmed. \
      No data has been replaced in either case.

      Examples:
        dcosforge restore nightly.tar.gz
        dcosforge restore nightly.tar.gz --only users --yes
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var verbosity: VerboseOptions
  @OptionGroup var confirmation: Confirmation

  @Argument(
    help: ArgumentHelp(
      "An archive from the backup command, or a pre-upgrade backup directory.", valueName: "backup"
    ),
    completion: .file())
  var backup: String

  @Option(
    help: ArgumentHelp(
      "Restore only this part; may be repeated.", discussion: "Default: all that the backup holds.",
      valueName: "part"))
  var only: [BackupStore] = []

  @Flag(
    help: """
      Let the schedulers destroy the persistent volumes that the backup does not know, also on \
      disks that cannot be asked for theirs.
      """)
  var destroyVolumes = false

  @Flag(
    help: """
      Accept a backup with another cluster ID, as after all masters were wiped or lost. Go on if \
      the IAM database or etcd's v2 keys cannot be saved first.
      """)
  var force = false

  func run() async throws {
    let session = try self.session.open()
    Console.standard.printProgress("Verifying the backup …")
    let archive = try await BackupArchive.read(backup.asFilePath().absolutePath, only: only)
    let restoration = try restoration(of: archive)
    if dryRun.isOn {
      return try await session.dryRun(.restore, as: self.session.output) { session in
        try await Restore(
          restoration, onto: session.spec, keys: session.keys, context: session.context()
        )
        .plan { Console.standard.printNote(summary(restoration, $0)) }
      }
    }
    try await change(session, as: .restore, confirmation) { session, delegate in
      let restore = Restore(
        restoration, onto: session.spec, keys: session.keys, context: delegate.view.context)
      let report = try await restore.run(delegate: delegate) {
        Console.standard.printNote(summary(restoration, $0))
      }
      if report.status == .success {
        Console.standard.printNote(conclusion(restoration, report.records, of: session.spec))
        Console.standard.printNote(ShortageText(report.shortages).reminder)
      } else if report.status == .interrupted {
        Console.standard.printNote("The masters may stay stopped until you repeat this command.")
      }
      return report.status
    }
  }

  private func restoration(of archive: BackupArchive) throws(ForgeError) -> Restoration {
    var restoration = Restoration(archive)
    if let absent = only.first(where: { !restoration.stores.contains($0) }) {
      throw ForgeError(
        .configuration, "does not hold \(absent.name)", on: archive.path,
        next: [
          .external(
            .changeArguments,
            "--only takes \(restoration.stores.map(\.rawValue).joined(separator: ", ")) here")
        ])
    }
    if !only.isEmpty { restoration.stores.removeAll { !only.contains($0) } }
    restoration.force = force
    restoration.destroysVolumes = destroyVolumes
    return restoration
  }

  private func summary(_ restoration: Restoration, _ changes: [String]) -> String {
    let archive = restoration.backup
    let head =
      "\(archive.path)\(archive.created.map { " of \($0)" } ?? "") restores "
      + "\(restoration.stores.names)."
    let warnings =
      (archive.unverified.isEmpty ? [] : [archive.unverifiedWarning])
      + (archive.missing.isEmpty
        ? [] : ["warning: the backup was taken without \(archive.missing)"])
    return (warnings + [head] + changes.map { "  " + $0 }).joined(separator: "\n")
  }

  private func conclusion(
    _ restoration: Restoration, _ records: [StepRecord], of spec: ClusterSpec
  ) -> String {
    var lines = ["Restored; \(spec.name) is healthy."]
    for record in records where [.replaceData, .restoreUsers].contains(record.step.id.kind) {
      guard case .changed(let detail) = record.outcome else { continue }
      // Every master reports the same text for a restore step, so print each line only once.
      let line = "  \(record.step.id.kind.rawValue): \(detail)"
      if !lines.contains(line) { lines.append(line) }
    }
    if restoration.stores.contains(.zooKeeper), spec.nodes(.master).count == 1 {
      lines.append(
        "Restart the services that use the master's ZooKeeper, such as Kafka: a single server "
          + "refuses clients that have seen later transactions.")
    }
    return lines.joined(separator: "\n")
  }
}

extension BackupStore: ExpressibleByArgument {}
