import ArgumentParser
import CTerminal
import ForgeFiles
import ForgeReporting

struct TimelineCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "timeline",
    abstract: "Show the timing and the critical path of a run's steps.",
    discussion: """
      The critical path is the chain of steps that determined the run's duration. Slack is how \
      much later a step could have finished without delaying the run.
      Examples:
        dcosforge timeline
        dcosforge timeline --compare 3
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var chosen: RunOptions

  @Option(
    help: ArgumentHelp("Another run to compare with.", valueName: "number"),
    completion: Completions.runs)
  var compare: Int?

  func run() throws {
    let history = try session.open().stateDirectory.history()
    let run = try history.run(chosen.run)
    let other = try compare.map { try history.run($0) }
    let columns = Int(ct_columns(1))
    try session.output.print(
      TimelineResult(history, run, comparedWith: other, columns: columns > 0 ? columns : 100))
  }
}
