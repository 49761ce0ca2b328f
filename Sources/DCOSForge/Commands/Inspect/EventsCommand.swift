import ArgumentParser
import ForgeEvents
import ForgeFiles
import ForgeModel
import ForgePorts
import ForgeReporting

struct EventsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "events",
    abstract: "Print the events of a run; -f follows a run in progress.",
    discussion: """
      -v also shows the progress messages and the prompts to DC/OS. -o json \
      prints the journal records, one per line.
      Examples:
        dcosforge events
        dcosforge events -f
        dcosforge events --run 3 -o json
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var chosen: RunOptions
  @OptionGroup var verbosity: VerboseOptions

  @Flag(name: .shortAndLong, help: "Follow new events until the run finishes.")
  var follow = false

  private static let interval = Duration.milliseconds(250)

  func run() async throws {
    let opened = try session.open()
    var reader = JournalReader(path: opened.stateDirectory.journalPath)
    let history = try opened.stateDirectory.history(with: &reader)
    var printer = Printer(
      text: PlainText(nodes: opened.spec.nodes.map(\.name)),
      filter: verbosity.verbose ? nil : PlainFilter(opened.spec), output: session.output)
    let isLast = (chosen.run ?? history.runs.count) == history.runs.count
    let keepsFollowing = follow && isLast && history.isHeld
    var last = history.runs.last?.events.lastOfRun
    // A run appears in the journal only once it has a plan. When following a run that is still
    // planning, do not print the events of the previous run.
    if !keepsFollowing || last?.isRunFinished == false {
      let run = try history.run(chosen.run)
      printer.show(run.events)
      last = run.events.lastOfRun
    }
    if keepsFollowing { last = try await followJournal(&reader, opened, &printer) ?? last }
    if last?.isRunFinished == false {
      Console.standard.printNote(
        isLast && opened.stateDirectory.isHeld
          ? "Still running; use -f to follow." : "The run was killed after this.")
    }
    for gap in history.gaps { Console.standard.printNote(gap) }
  }

  /// Prints new events until no run holds the cluster lock, and returns the last one.
  private func followJournal(
    _ reader: inout JournalReader, _ opened: Session, _ printer: inout Printer
  ) async throws -> Event? {
    var last: Event?
    while true {
      let isHeld = opened.stateDirectory.isHeld
      let events = try reader.next()
      printer.show(events)
      last = events.lastOfRun ?? last
      if !isHeld { return last }
      await OutputQueue.standard.waitForCapacity()
      try await opened.clock.sleep(for: Self.interval)
    }
  }
}

private struct Printer {
  let text: PlainText
  /// The filter for events, or nil to print all of them.
  var filter: PlainFilter?
  let output: OutputFormat

  mutating func show(_ events: [Event]) {
    let lines =
      switch output {
      case .json: events.map { EventRecord($0).json }
      case .text:
        events.flatMap { event in
          filter?.shows(event) ?? true
            ? text.lines(event, sameAs: filter?.nodeThatFirstReported(event)) : []
        }
      }
    guard !lines.isEmpty else { return }
    let joined = lines.joined(separator: "\n")
    switch output {
    case .json: Console.standard.printData(joined)
    case .text: Console.standard.printResult(joined)
    }
  }
}

extension Event {
  fileprivate var isRunFinished: Bool { if case .runFinished = kind { true } else { false } }
}
