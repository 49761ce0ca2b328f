import CTerminal
import ForgeEvents
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeReporting
import ForgeSupport

/// Shows a run on a terminal: a board redrawn in place, with failures and evidence above it as
/// lines that stay; elsewhere as plain lines.
final class LiveTerminal: Sendable {
  private struct State {
    var board: LiveBoard?
    /// Nil where all events are shown.
    var filter: PlainFilter?
    var drawn = 0
    var latest = Duration.zero
    var latestAt: Moment
  }

  private let state: Locked<State>
  private let text: PlainText
  private let style: TextStyle
  private let clock: any ForgeClock
  private let expected: Duration?
  /// Whether progress is drawn in place.
  let isLive: Bool

  /// How often the board is redrawn while nothing happens.
  static let interval = Duration.milliseconds(250)

  init(
    _ spec: ClusterSpec, clock: any ForgeClock, expected: Duration?, isColoured: Bool,
    isVerbose: Bool
  ) {
    text = PlainText(nodes: spec.nodes.map(\.name))
    isLive = ct_columns(2) > 0 && !isVerbose
    style = TextStyle(isColoured: isColoured && ct_columns(2) > 0)
    self.clock = clock
    self.expected = expected
    state = Locked(State(filter: isVerbose ? nil : PlainFilter(spec), latestAt: clock.now))
  }

  /// Begins the board of a plan, which takes so long unless the operator said otherwise.
  func begin(_ spec: ClusterSpec, _ plan: Plan, expected: Duration? = nil) {
    guard isLive else { return }
    let expected = self.expected ?? expected
    state.withLock { $0.board = LiveBoard(spec, plan: plan, expected: expected) }
  }

  /// Takes an event in and shows it.
  func receive(_ event: Event) {
    state.withLock { state in
      state.latest = event.elapsed
      state.latestAt = clock.now
      let isShown = state.filter?.shows(event) ?? true
      let sameAs = state.filter?.firstToTell(event)
      guard state.board != nil else {
        if isShown { Console.standard.draw(Self.text(plain(event, sameAs: sameAs))) }
        return
      }
      state.board?.apply(event)
      // All else waits for the next tick: many events come at once.
      var lines = Self.stays(event) && sameAs == nil ? plain(event) : []
      if case .runFinished = event.kind {
        state.board = nil
        lines = (state.filter?.repeatLines ?? []).map { TerminalText($0) }
      }
      if !lines.isEmpty || state.board == nil { draw(&state, below: lines) }
    }
  }

  /// Redraws the board so that its times go on; to be called every ``interval``.
  ///
  /// Does nothing while the terminal has not taken the last picture.
  func tick() {
    guard OutputQueue.standard.isEmpty else { return }
    state.withLock { state in
      guard state.board != nil else { return }
      draw(&state, below: [])
    }
  }

  /// Whether an event is worth a line that stays above the board.
  private static func stays(_ event: Event) -> Bool {
    switch event.kind {
    case .gateOpened, .interrupted, .stepRetrying: true
    case .stepFinished(_, .failed): true
    case .runStarted, .stepStarted, .stepProgress, .stepFinished, .runFinished: false
    }
  }

  /// Puts lines that stay in the place of the last picture, and the next one below them; all in one
  /// piece, so that nothing flickers.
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
