import ArgumentParser
import ForgeFiles
import ForgeReporting

struct HistoryCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "history",
    abstract: "List past runs and their results.",
    discussion: """
      Reads the journal in the local state directory. Runs started from other hosts are recorded \
      on those hosts.
      Examples:
        dcosforge history
        dcosforge history -o json
      """)

  @OptionGroup var session: SessionOptions

  func run() throws {
    try session.output.print(HistoryResult(session.open().stateDirectory.history()))
  }
}
