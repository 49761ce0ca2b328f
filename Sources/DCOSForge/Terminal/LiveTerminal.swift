import CTerminal
import ForgeEvents
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeReporting
import ForgeSupport

/// A display of a run's progress: a table that is redrawn in place, or else plain lines.
final class LiveTerminal: Sendable {
  private struct State {
    var board: LiveBoard?
    /// The filter for events, or nil to print all of them.
    var filter: PlainFilter?
    var reminder = WaitReminder()
    var drawn = 0
    var latest = Duration.zero
    var latestAt: Moment
  }

  private let state: Locked<State>
  private let text: PlainText
  private let style: TextStyle
  private let clock: any ForgeClock
  private let expected: Duration?
  let isLive: Bool
  /// Whether to print only what slow steps wait for, because the events are printed as JSON.
  private let isQuiet: Bool

  static let interval = Duration.milliseconds(250)

  init(
    _ spec: ClusterSpec, clock: any ForgeClock, expected: Duration?, isColoured: Bool,
    isVerbose: Bool, isQuiet: Bool = false
  ) {
    self.isQuiet = isQuiet
    text = PlainText(nodes: spec.nodes.map(\.name))
    isLive = ct_columns(2) > 0 && !isVerbose
    style = TextStyle(isColoured: isColoured && ct_columns(2) > 0)
    self.clock = clock
    self.expected = expected
    state = Locked(State(filter: isVerbose ? nil : PlainFilter(spec), latestAt: clock.now))
  }

  /// Shows the progress table. A duration that the operator specified overrides `expected`.
  func begin(_ spec: ClusterSpec, _ plan: Plan, expected: Duration? = nil) {
    guard isLive else { return }
    let expected = self.expected ?? expected
    state.withLock { $0.board = LiveBoard(spec, plan: plan, expected: expected) }
  }

  func receive(_ event: Event) {
    state.withLock { state in
      state.latest = event.elapsed
      state.latestAt = clock.now
      state.reminder.note(event)
      guard !isQuiet else { return }
      let isShown = state.filter?.shows(event) ?? true
      let sameAs = state.filter?.nodeThatFirstReported(event)
      guard state.board != nil else {
        if isShown { Console.standard.draw(Self.text(plain(event, sameAs: sameAs))) }
        return
      }
      state.board?.apply(event)
      // Events arrive in bursts, so only the lines that stay above the progress table are drawn
      // immediately. The table itself waits for the next tick.
      var lines = Self.isPermanent(event) && sameAs == nil ? plain(event) : []
      if case .runFinished = event.kind {
        state.board = nil
        lines = (state.filter?.repeatLines ?? []).map { TerminalText($0) }
      }
      if !lines.isEmpty || state.board == nil { draw(&state, below: lines) }
    }
  }

  /// Redraws the table, or else prints what slow steps wait for. Call it once per ``interval``.
  func tick() {
    guard OutputQueue.standard.isEmpty else { return }
    state.withLock { state in
      guard state.board == nil else { return draw(&state, below: []) }
      let elapsed = state.latest + clock.now.since(state.latestAt)
      let lines = state.reminder.due(at: elapsed).map {
        TerminalText(text.line($0.status, of: $0.step, at: elapsed))
      }
      if !lines.isEmpty { Console.standard.draw(Self.text(lines)) }
    }
  }

  /// Returns whether the event stays as a line above the progress table.
  private static func isPermanent(_ event: Event) -> Bool {
    switch event.kind {
    case .gateOpened, .interrupted, .stepRetrying: true
    case .stepFinished(_, .failed): true
    case .runStarted, .stepStarted, .stepProgress, .stepFinished, .prompted, .runFinished: false
    }
  }

  /// Replaces the previous frame with `lines` and a new frame, in one write to avoid flicker.
  private func draw(_ state: inout State, below lines: [TerminalText]) {
    let erased = state.drawn > 0 ? TerminalText.clear(lines: state.drawn) : ""
    var picture: [TerminalText] = []
    if let board = state.board {
      picture = board.lines(
        width: max(20, Int(ct_columns(2)) - 1), height: max(1, Int(ct_rows(2)) - 1),
        elapsed: state.latest + clock.now.since(state.latestAt), style: style)
    }
    state.drawn = picture.count
    Console.standard.draw(erased + Self.text(lines + picture))
  }

  private func plain(_ event: Event, sameAs: NodeName? = nil) -> [TerminalText] {
    text.lines(event, sameAs: sameAs).map { TerminalText($0) }
  }

  private static func text(_ lines: [TerminalText]) -> TerminalText {
    lines.isEmpty ? "" : TerminalText(lines: lines) + "\n"
  }
}
