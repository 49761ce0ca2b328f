package import ForgeEvents
package import ForgeModel
package import ForgePlanning
package import ForgeSupport

/// The terminal display of a run that is redrawn in place, with a row for each node and a column
/// for each stage. Events update it, and rendering has no side effects.
package struct LiveBoard: Sendable {
  /// The progress of one node in one stage.
  private enum Symbol: String {
    case nothing = " "
    case waits = "·"
    case works = "●"
    case done = "✓"
    case skipped = "–"
    case failed = "✗"
  }

  private struct Row {
    var label: String
    var role: NodeRole?
    /// The number of nodes that share this row, because they have made the same progress.
    var count = 1
    var running: [StepID: (started: Duration, limit: Duration)] = [:]
    var failed: (id: StepID, summary: String)?
    /// The number of unfinished steps in each stage.
    var left: [Stage: Int]
    /// The stages with a skipped or interrupted step.
    var skipped: Set<Stage> = []

    /// The row's rank if not all rows fit. Lower values are shown first.
    var urgency: Int {
      if failed != nil { return 0 }
      if !running.isEmpty { return 1 }
      return left.values.contains { $0 > 0 } ? 2 : 3
    }

    var oldest: (id: StepID, started: Duration, limit: Duration)? {
      running.min { one, other in
        (one.value.started, one.key.description) < (other.value.started, other.key.description)
      }.map { ($0.key, $0.value.started, $0.value.limit) }
    }

    func symbol(_ stage: Stage) -> Symbol {
      if failed?.id.kind.stage == stage { return .failed }
      if running.keys.contains(where: { $0.kind.stage == stage }) { return .works }
      guard let left = left[stage] else { return .nothing }
      if left > 0 { return .waits }
      return skipped.contains(stage) ? .skipped : .done
    }
  }

  private var title = ""
  private var rows: [NodeName?: Row] = [:]
  private let order: [NodeName?]
  private let stages: [Stage]
  /// Each step's index in the plan, in which the longest chain of remaining work comes first.
  private let places: [StepID: Int]
  private var total = 0
  private var ended = 0
  private var isStopping = false
  /// The latest progress message of each running step, newest last.
  private var words: [(id: StepID, text: String)] = []
  private let expected: Duration?

  private static let minimumHeightForHeader = 6
  private static let maximumProgressLines = 8
  private static let reservedProgressLines = 4

  package init(_ spec: ClusterSpec, plan: Plan, expected: Duration? = nil) {
    self.expected = expected
    let nodes = spec.nodes.filter { !plan.uninspected.contains($0.name) }
    order = nodes.map { Optional($0.name) } + [nil]
    total = plan.steps.count
    places = Dictionary(zip(plan.steps.map(\.id), 0...)) { first, _ in first }
    let left = Dictionary(grouping: plan.steps, by: \.id.node).mapValues { steps in
      Dictionary(grouping: steps, by: \.id.kind.stage).mapValues(\.count)
    }
    stages = Stage.allCases.filter { stage in left.values.contains { $0[stage] != nil } }
    for node in nodes {
      rows[node.name] = Row(
        label: node.name.description, role: node.role, left: left[node.name] ?? [:])
    }
    rows[nil] = Row(label: "cluster", left: left[nil] ?? [:])
  }

  package mutating func apply(_ event: Event) {
    switch event.kind {
    case .runStarted(let command, let cluster, _): title = "\(cluster)  \(command)"
    case .stepStarted(let id, let limit, let attempt, _):
      let started = rows[id.node]?.running[id]?.started ?? event.elapsed
      rows[id.node]?.running[id] = (started, limit)
      if attempt > 1 { setProgressMessage(id, "attempt \(attempt)") }
    case .stepProgress(let id, let detail, _): setProgressMessage(id, detail)
    case .stepRetrying(let id, let error, let delay):
      setProgressMessage(id, "retrying in \(delay.brief): \(error.summary)")
    case .stepFinished(let id, let outcome):
      ended += 1
      words.removeAll { $0.id == id }
      rows[id.node]?.running[id] = nil
      rows[id.node]?.left[id.kind.stage, default: 1] -= 1
      switch outcome {
      case .failed(let error): rows[id.node]?.failed = (id, error.summary)
      case .skipped, .stopped: rows[id.node]?.skipped.insert(id.kind.stage)
      case .changed, .unchanged: break
      }
    case .interrupted: isStopping = true
    case .gateOpened, .prompted, .runFinished: break
    }
  }

  private mutating func setProgressMessage(_ id: StepID, _ text: String) {
    words.removeAll { $0.id == id }
    words.append((id, text))
  }

  // MARK: drawing

  /// Renders the board to fit the terminal, as a line that scrolls away cannot be redrawn.
  package func lines(
    width columns: Int, height: Int, elapsed: Duration, style: TextStyle
  ) -> [TerminalText] {
    let head =
      "\(title)  \(elapsed.brief)  \(ended) of \(total.of("step"))\(timeLeft(at: elapsed))"
      + (isStopping ? "  stopping" : "")
    let reservedLines = height < 4 * Self.reservedProgressLines ? 0 : Self.reservedProgressLines
    let all = order.compactMap { rows[$0] }
    let hidesHeader = height < Self.minimumHeightForHeader
    let room = max(1, height - (hidesHeader ? 1 : 2) - reservedLines)
    let candidates = all.count > room ? grouped(all) : all
    let shown = Self.rowsThatFit(candidates, room: room)
    let hidden = candidates.count - shown.count
    let layout = Layout(shown, stages, columns: columns)
    var lines = [style.bold(head.cut(to: columns))]
    if !hidesHeader, !layout.columns.isEmpty {
      lines.append(style.dim(layout.header.cut(to: columns)))
    }
    lines += shown.map { line($0, layout, elapsed: elapsed, style: style) }
    if hidden > 0 { lines.append(style.dim("  … and \(hidden) more".cut(to: columns))) }
    return Array((lines + progressLines(height - lines.count, columns, style)).prefix(height))
  }

  private func timeLeft(at elapsed: Duration) -> String {
    guard let expected else { return "" }
    let minutes = ((expected - elapsed).wholeSeconds + 59) / 60
    return minutes > 0 ? "  about \(minutes) min left" : "  longer than expected"
  }

  /// Renders the critical path's running step and the latest messages, in at most `room` lines.
  private func progressLines(_ room: Int, _ columns: Int, _ style: TextStyle) -> [TerminalText] {
    let shown = words.suffix(max(0, min(Self.maximumProgressLines, room - 1)))
    let running = rows.values.flatMap(\.running.keys)
    guard let first = running.min(by: { places[$0] ?? .max < places[$1] ?? .max }) else {
      return []
    }
    return [TerminalText("critical path: \(first)".cut(to: columns))]
      + shown.map { id, text in
        style.dim("  \(id): \(text)".printable.cut(to: columns))
      }
  }

  /// Merges the rows of nodes that have the same role and the same progress.
  private func grouped(_ rows: [Row]) -> [Row] {
    var places: [String: Int] = [:]
    var groups: [Row] = []
    for row in rows {
      var key = row.label
      if let role = row.role, row.failed == nil {
        let words = [role.rawValue, row.oldest?.id.kind.rawValue ?? ""]
        key = (words + stages.map { row.symbol($0).rawValue }).joined(separator: "|")
      }
      if let place = places[key], let role = row.role {
        groups[place].count += 1
        groups[place].label = groups[place].count.of(role.rawValue)
        groups[place].running.merge(row.running) { first, _ in first }
      } else {
        places[key] = groups.count
        groups.append(row)
      }
    }
    return groups
  }

  /// Returns the most urgent rows in their original order, leaving a line to count the others.
  private static func rowsThatFit(_ rows: [Row], room: Int) -> [Row] {
    guard rows.count > room else { return rows }
    let places = rows.indices.sorted { one, other in
      (rows[one].urgency, one) < (rows[other].urgency, other)
    }
    return places.prefix(max(1, room - 1)).sorted().map { rows[$0] }
  }

  private struct Layout {
    let label: Int
    let columns: [(stage: Stage, name: String)]
    let words: Int

    init(_ rows: [Row], _ stages: [Stage], columns: Int) {
      let label = min(rows.map(\.label.count).max() ?? 0, columns / 3)
      self.label = label
      // The headings of the stages are shortened to four letters, or their columns are dropped, to
      // leave room for the name of the running step.
      let forms = [Int.max, 4].map { letters in
        stages.map { (stage: $0, name: String($0.rawValue.prefix(letters))) }
      }
      func width(_ form: [(stage: Stage, name: String)]) -> Int {
        form.reduce(label + 4) { $0 + $1.name.count + 1 }
      }
      self.columns = forms.first { width($0) + 20 <= columns } ?? []
      words = max(0, columns - width(self.columns))
    }

    var header: String {
      String(repeating: " ", count: label + 4) + columns.map(\.name).joined(separator: " ")
    }
  }

  private func line(
    _ row: Row, _ layout: Layout, elapsed: Duration, style: TextStyle
  ) -> TerminalText {
    var line = TerminalText("  " + row.label.cut(to: layout.label).padded(to: layout.label) + "  ")
    for (stage, name) in layout.columns {
      let symbol = row.symbol(stage)
      let text =
        switch symbol {
        case .done: style.green(symbol.rawValue)
        case .failed: style.red(symbol.rawValue)
        case .works: style.bold(symbol.rawValue)
        case .nothing, .waits, .skipped: style.dim(symbol.rawValue)
        }
      line = line + text + TerminalText(String(repeating: " ", count: name.count))
    }
    if let (id, summary) = row.failed {
      return line + style.red("\(id.kind.rawValue): \(summary)".printable.cut(to: layout.words))
    }
    guard let (id, started, limit) = row.oldest else { return line }
    let more = row.count == 1 && row.running.count > 1 ? " +\(row.running.count - 1)" : ""
    let text = "\(id.kind.rawValue) \((elapsed - started).brief)/\(limit.brief)\(more)"
    return line + TerminalText(text.cut(to: layout.words))
  }
}

/// The terminal colors of text, which may be disabled.
package struct TextStyle: Sendable {
  private let isColoured: Bool

  package init(isColoured: Bool) { self.isColoured = isColoured }

  func bold(_ text: String) -> TerminalText { paint(text, "1") }
  func dim(_ text: String) -> TerminalText { paint(text, "2") }
  func red(_ text: String) -> TerminalText { paint(text, "31") }
  func green(_ text: String) -> TerminalText { paint(text, "32") }
  func tinted(_ text: String, _ number: Int) -> TerminalText {
    paint(text, ["36", "32", "33", "35", "34", "96"][number % 6])
  }

  /// Applies an ANSI style code such as `1;31`, if colors are enabled.
  package func paint(_ text: String, _ style: String) -> TerminalText {
    isColoured && !text.isEmpty ? TerminalText(text, style: style) : TerminalText(text)
  }
}
