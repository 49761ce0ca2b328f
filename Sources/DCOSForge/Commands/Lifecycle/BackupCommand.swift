import ArgumentParser

struct BackupCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup",
    abstract: "Save the masters' data in one archive, or list the backups.",
    discussion: """
      Without a subcommand, this is backup create, and takes its options.
      Examples:
        dcosforge backup
        dcosforge backup nightly.tar.gz
        dcosforge backup --keep 14 --lock-timeout 1h
        dcosforge backup list
      """,
    subcommands: [BackupCreateCommand.self, BackupListCommand.self],
    defaultSubcommand: BackupCreateCommand.self)
}
