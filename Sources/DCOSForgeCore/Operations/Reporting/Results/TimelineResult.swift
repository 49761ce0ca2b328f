import ForgeEngine
package import ForgeEvents
package import ForgeFiles
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgeSupport

/// The timeline of a run for the terminal, with a bar for each step.
package struct TimelineResult: PrintedResult {
  private let history: RunHistory
  private let run: PastRun
  private let timeline: Timeline
  private let other: (run: PastRun, timeline: Timeline)?
  private let barWidth: Int

  /// The most rows for one kind of step. The last then combines the shortest noncritical steps.
  static let maximumRowsPerKind = 8

  package init(_ history: RunHistory, _ run: PastRun, comparedWith other: PastRun?, columns: Int) {
    self.history = history
    self.run = run
    timeline = Timeline(run.records)
    self.other = other.map { (run: $0, timeline: Timeline($0.records)) }
    let width = timeline.bars.map { Self.place($0.id).count }.max() ?? 0
    barWidth = min(80, max(20, columns - 36 - max(11, width) - (other == nil ? 0 : 9)))
  }

  package var record: TimelineRecord { TimelineRecord(history, run, comparedWith: other?.run) }

  package var lines: [String] {
    let head = [
      "\(run.command) \(run.cluster), run \(run.number) of \(history.runs.count)"
        + ": \(RunEndingText.words(run, history.ending(of: run))) after \(run.elapsed.brief)"
    ]
    guard !timeline.bars.isEmpty else { return head + ["no step took any time"] + history.gaps }
    return head + comparison + [""] + table + [""] + legend + history.gaps
  }

  private var comparison: [String] {
    guard let other = other?.run else { return [] }
    let difference = Self.difference(run.elapsed, other.elapsed)
    return [
      "run \(other.number) took \(other.elapsed.brief)"
        + (difference.isEmpty ? ", about the same" : ": \(difference)")
    ]
  }

  private var table: [String] {
    let end = timeline.end.brief
    let axis = "0" + String(repeating: " ", count: max(1, barWidth - 1 - end.count)) + end
    let compares = other.map { ["RUN \($0.run.number)"] } ?? []
    var table = Table(
      header: ["STEP", "NODE", "TOOK", "SLACK"] + compares + [axis],
      rightAligned: 2..<(4 + compares.count))
    let before = other?.timeline.durations ?? [:]
    for row in rows {
      let change = compares.map { _ -> String in
        guard let id = row.id else { return "" }
        return before[id].map { Self.difference(row.took, $0) } ?? "new"
      }
      table.add(
        [row.kind.rawValue, row.place, row.took.brief, row.slack.brief] + change + [bar(of: row)])
    }
    return table.lines
  }

  /// A row for one step, or for several of the same kind.
  private struct Row {
    var kind: StepKind
    /// The step, or nil if the row combines several.
    var id: StepID?
    var place: String
    var took: Duration
    var slack: Duration
    var started: Duration
    var ended: Duration
    var symbol: String
  }

  private var visible: [Timeline.Bar] {
    timeline.bars.filter { bar in
      bar.isCritical || bar.record.failure != nil || bar.duration >= shortest
    }
  }

  private var shortest: Duration { timeline.end / 100 }

  private var rows: [Row] {
    let kinds = Dictionary(grouping: visible, by: \.id.kind)
    var shown: [Row] = []
    for (kind, bars) in kinds {
      let byWeight = bars.sorted { one, other in
        (one.isCritical ? 0 : 1, other.duration, one.id.description)
          < (other.isCritical ? 0 : 1, one.duration, other.id.description)
      }
      let isLong = bars.count > Self.maximumRowsPerKind
      shown += byWeight.prefix(isLong ? Self.maximumRowsPerKind - 1 : bars.count).map {
        Self.row($0)
      }
      let rest = byWeight.dropFirst(isLong ? Self.maximumRowsPerKind - 1 : bars.count)
      if let row = Self.row(kind, rest) { shown.append(row) }
    }
    return shown.sorted { one, other in
      (one.started, one.ended, one.kind.rawValue, one.place)
        < (other.started, other.ended, other.kind.rawValue, other.place)
    }
  }

  private static func row(_ bar: Timeline.Bar) -> Row {
    let symbolUnlessFailed = bar.isCritical ? "█" : "░"
    return Row(
      kind: bar.id.kind, id: bar.id, place: place(bar.id), took: bar.duration, slack: bar.slack,
      started: bar.record.started, ended: bar.record.ended,
      symbol: bar.record.failure != nil ? "×" : symbolUnlessFailed)
  }

  /// Combines steps into one row with their longest duration and their smallest slack.
  private static func row(_ kind: StepKind, _ bars: ArraySlice<Timeline.Bar>) -> Row? {
    guard let started = bars.map(\.record.started).min(), let ended = bars.map(\.record.ended).max()
    else { return nil }
    return Row(
      kind: kind, id: nil, place: "and \(bars.count) more",
      took: bars.map(\.duration).max() ?? .zero,
      slack: bars.map(\.slack).min() ?? .zero, started: started, ended: ended,
      symbol: bars.contains { $0.record.failure != nil } ? "×" : "░")
  }

  private static func place(_ id: StepID) -> String {
    id.node?.description ?? id.hypervisor ?? "cluster"
  }

  private func bar(of row: Row) -> String {
    let total = max(timeline.end, .milliseconds(1))
    func column(_ time: Duration) -> Int { Int(time / total * Double(barWidth)) }
    let start = min(column(row.started), barWidth - 1)
    let length = max(1, min(column(row.ended), barWidth) - start)
    return String(repeating: " ", count: start) + String(repeating: row.symbol, count: length)
  }

  private var legend: [String] {
    let isFailed = timeline.bars.contains { $0.record.failure != nil }
    let hidden = timeline.bars.count - visible.count
    let waited = timeline.path.waits.values.reduce(.zero, +)
    return [
      "█ critical path, \(timeline.path.duration.brief) of \(run.elapsed.brief)"
        + (waited < .seconds(1) ? "" : ", \(waited.brief) waiting for slots")
        + "   ░ has slack" + (isFailed ? "   × failed" : "")
    ]
      + (hidden > 0
        ? ["\(hidden.of("step")) shorter than \(shortest.brief) not shown; see -o json"] : [])
  }

  /// Formats `now` minus `before` with a sign, or as an empty string if it is under a second.
  static func difference(_ now: Duration, _ before: Duration) -> String {
    let difference = now - before
    guard difference >= .seconds(1) || difference <= .seconds(-1) else { return "" }
    return difference > .zero ? "+\(difference.brief)" : "-\((.zero - difference).brief)"
  }
}

/// The words for how a run ended, such as `healthy` or `killed`.
enum RunEndingText {
  static func words(_ run: PastRun, _ ending: RunHistory.Ending) -> String {
    switch ending {
    case .running: return "running"
    case .killed: return "killed"
    case .ended(.success):
      let isHealthy = run.events.contains { event in
        if case .stepFinished(let id, _) = event.kind { id.kind == .health } else { false }
      }
      return isHealthy ? "healthy" : "done"
    case .ended(.interrupted): return "stopped"
    case .ended(let status):
      for case .stepFinished(let id, .failed(let error)) in run.events.map(\.kind) {
        let known = KnownFaults.of(error).map { " (\($0.id))" } ?? ""
        return "failed at \(id): \(error.summary)\(known)"
      }
      return "failed with exit code \(status.rawValue)"
    }
  }
}

package struct HistoryResult: PrintedResult {
  private let history: RunHistory

  package init(_ history: RunHistory) { self.history = history }

  package var record: HistoryRecord { HistoryRecord(history) }

  package var lines: [String] {
    var table = Table(
      header: ["RUN", "STARTED (UTC)", "COMMAND", "TOOK", "STEPS", "CHANGES", "RESULT"],
      rightAligned: 3..<6)
    for run in history.runs {
      table.add([
        "\(run.number)", Self.time(run.began), run.command, run.elapsed.brief, "\(run.planned)",
        "\(run.changes)", RunEndingText.words(run, history.ending(of: run)),
      ])
    }
    return (history.runs.isEmpty ? ["no runs recorded yet"] : table.lines) + history.gaps
  }

  /// Formats milliseconds since the Unix epoch as a UTC time, such as `2026-03-02 09:12:44`.
  static func time(_ milliseconds: Int64) -> String {
    String(EventRecord.iso(milliseconds).prefix { $0 != "." }).replacing("T", with: " ")
  }
}

extension PastRun {
  package var changes: Int {
    events.count { event in
      if case .stepFinished(_, .changed) = event.kind { true } else { false }
    }
  }
}
