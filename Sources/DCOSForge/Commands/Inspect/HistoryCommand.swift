import ArgumentParser
import ForgeReporting
import ForgeState
import ForgeSupport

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
    let history = try session.open().stateDirectory.history()
    switch session.output {
    case .text:
      Console.standard.printResult(HistoryText(history).lines.joined(separator: "\n"))
    case .json: Console.standard.printDocument(HistoryRecord(history))
    }
  }
}
