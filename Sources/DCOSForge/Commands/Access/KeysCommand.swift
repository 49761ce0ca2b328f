import ArgumentParser

struct KeysCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "keys",
    abstract: "Show who can log in to the nodes, and replace the cluster's SSH keys.",
    discussion: """
      To add or revoke a person's key, edit ssh.authorized_keys and run up.
      Examples:
        dcosforge keys
        dcosforge keys rotate
      """,
    subcommands: [KeysListCommand.self, KeysRotateCommand.self],
    defaultSubcommand: KeysListCommand.self)
}
