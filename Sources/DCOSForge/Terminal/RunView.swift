import ForgeEngine
import ForgeEvents
import ForgeFiles
import ForgeKeys
import ForgePlanning
import ForgeReporting
import ForgeSupport
import ForgeWorkflows

/// The receiver of a run's events, which prints them and records them in the journal.
struct RunView {
  private let session: Session
  private let command: Command?
  let isJSON: Bool
  private let printsResult: Bool
  private let journal: Journal
  private let terminal: LiveTerminal
  private let warned = Locked<Set<String>>([])
  let context: ForgeContext

  /// Whether this process has begun a run, which may have changed the cluster.
  static let hasBegun = Locked(false)

  init(
    _ session: Session, of command: Command? = nil, identity: KeyPair? = nil, output: OutputFormat,
    isVerbose: Bool,
    expected: Duration? = nil, printsResult: Bool = true
  ) throws {
    self.printsResult = printsResult
    self.session = session
    self.command = command
    isJSON = output == .json
    let journal = try Journal(path: session.stateDirectory.journalPath)
    let terminal = LiveTerminal(
      session.spec, clock: session.clock, expected: expected,
      isColoured: Console.standard.usesColor, isVerbose: isVerbose, isQuiet: isJSON)
    let printsJSON = isJSON && printsResult
    context = try session.context(identity: identity) { event in
      journal.append(event)
      terminal.receive(event)
      if printsJSON { Console.standard.printData(EventRecord(event).json) }
    }
    self.journal = journal
    self.terminal = terminal
  }

  func run(_ operation: @escaping RunDelegate.Run) async throws -> RunReport {
    async let _ = terminal.redrawUntilCancelled()
    let report = try await withInterrupts(to: context) {
      Self.hasBegun.withLock { $0 = true }
      return try await operation { plan in show(plan) }
    }
    if let fault = journal.fault { Console.standard.printError(fault) }
    if isJSON || !printsResult {
      let warnings = printsResult ? [] : report.records.flatMap(\.outcome.warnings)
      let lines =
        LossText(report.losses).gone + warnings.map { "warning: \($0)" }
        + ShortageText(report.shortages).lines
      Console.standard.printNote(lines.joined(separator: "\n"))
    } else {
      let summary = RunSummary(session.spec, report)
      Console.standard.printResult(summary.lines.joined(separator: "\n"))
    }
    return report
  }

  func showWarnings(of plan: Plan) {
    let new = warned.withLock { warned in plan.warnings.filter { warned.insert($0).inserted } }
    Console.standard.printNote(new.map { "warning: \($0)" }.joined(separator: "\n"))
  }

  private func show(_ plan: Plan) {
    guard !isJSON else { return }
    let estimate = session.estimate(plan)
    let text = PlanResult(session.spec, plan, of: command?.rawValue ?? "")
    let summary = [text.summary] + (estimate.map { [$0.text] } ?? [])
    showWarnings(of: plan)
    if printsResult { Console.standard.printNote(summary.joined(separator: "\n")) }
    terminal.begin(session.spec, plan, expected: estimate?.likely)
  }
}
