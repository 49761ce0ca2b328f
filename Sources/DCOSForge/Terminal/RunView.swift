import DCOSForgeCore
import ForgeEngine
import ForgeEvents
import ForgeKeys
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeReporting
import ForgeState

/// Shows a run: events go to the journal and to the terminal (or out as JSON lines), Ctrl-C to the
/// run, and the summary to standard output.
struct RunView {
  private let session: Session
  let isJSON: Bool
  private let printsResult: Bool
  private let journal: Journal
  private let terminal: LiveTerminal
  let context: ForgeContext

  /// Opens the journal and connects the run's events with it and with the view.
  init(
    _ session: Session, identity: KeyPair? = nil, output: OutputFormat, isVerbose: Bool,
    expected: Duration? = nil, printsResult: Bool = true
  ) throws {
    self.printsResult = printsResult
    self.session = session
    isJSON = output == .json
    let journal = try Journal(path: session.stateDirectory.journalPath)
    let terminal = LiveTerminal(
      session.spec, clock: session.clock, expected: expected,
      isColoured: Console.standard.usesColor, isVerbose: isVerbose)
    let printsJSON = isJSON
    context = try session.context(identity: identity) { event in
      journal.append(event)
      if !printsJSON {
        terminal.receive(event)
      } else if printsResult {
        Console.standard.printData(EventRecord(event).json)
      }
    }
    self.journal = journal
    self.terminal = terminal
  }

  /// Runs to the end and prints the summary.
  func run(_ operation: @escaping RunDelegate.Run) async throws -> RunReport {
    async let _ = terminal.tickOn()
    let report = try await withInterrupts(to: context) {
      try await operation { plan in show(plan) }
    }
    if let fault = journal.fault { Console.standard.printError(fault) }
    if isJSON || !printsResult {
      let warnings = printsResult ? [] : report.records.flatMap(\.outcome.warnings)
      let lines = LossText(report.losses).gone + warnings.map { "warning: \($0)" }
      Console.standard.printNote(lines.joined(separator: "\n"))
    } else {
      let summary = RunSummary(session.spec, report)
      Console.standard.printResult(summary.lines.joined(separator: "\n"))
    }
    return report
  }

  private func show(_ plan: Plan) {
    guard !isJSON else { return }
    let estimate = session.estimate(plan)
    let summary = [PlanText(session.spec, plan).summary] + (estimate.map { [$0.text] } ?? [])
    let lines = plan.warnings.map { "warning: \($0)" } + (printsResult ? summary : [])
    Console.standard.printNote(lines.joined(separator: "\n"))
    terminal.begin(session.spec, plan, expected: estimate?.likely)
  }
}
