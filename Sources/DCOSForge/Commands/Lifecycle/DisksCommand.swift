import ArgumentParser

struct DisksCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "disks",
    abstract: "List and delete the disks that were kept when their VM was removed.",
    discussion: """
      An agent that is removed from the cluster file leaves its disks, and returns with them when \
      it is added again. The disks of a VM that up or repair replaces are kept too.
      Examples:
        dcosforge disks
        dcosforge disks delete lxb003
      """,
    subcommands: [DisksListCommand.self, DisksDeleteCommand.self],
    defaultSubcommand: DisksListCommand.self)
}
