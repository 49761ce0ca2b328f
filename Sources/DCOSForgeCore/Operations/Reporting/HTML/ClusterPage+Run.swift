import ForgeEngine
import ForgeEvents
import ForgeFiles
import ForgeModel
import ForgePlanning
import ForgeSupport

extension ClusterPage {
  private static let stepLimit = 2000
  private static let runLimit = 20
  private static let differenceLimit = 10

  /// The latest run, preferring one that changed something or failed as more interesting.
  private var lastRun: PastRun? {
    history.runs.last { $0.changes > 0 || $0.status != .success } ?? history.runs.last
  }

  var run: [HTML] {
    guard let run = lastRun else { return [] }
    let timeline = Timeline(run.records)
    let before = history.predecessor(of: run)
    let title = HTML.tag("h2", [:], [text("Run \(run.number): \(run.command)")])
    let content = [facts(run, timeline, before)] + failures(run) + drawing(timeline)
    return [HTML.tag("section", ["class": "run"], [title] + content + [steps(timeline)])]
      + evidence(run) + differences(timeline, before) + [runs]
  }

  private func facts(_ run: PastRun, _ timeline: Timeline, _ before: PastRun?) -> HTML {
    let ending = RunEndingText.words(run, history.ending(of: run))
    var facts: [(HTML, String)] = [
      ("Started", HistoryResult.time(run.began) + " UTC"),
      ("Result", "after \(run.elapsed.brief): \(ending)"),
      ("Steps", "\(run.planned.of("step")), \(run.changes.of("change"))"),
    ]
    if !timeline.path.steps.isEmpty {
      facts.append(("Critical path", "\(timeline.path.total.brief): \(timeline.path.text)"))
    }
    if let before {
      let difference = TimelineResult.difference(run.elapsed, before.elapsed)
      let words = difference.isEmpty ? "about the same" : "this run " + difference
      facts.append(("Previous", "run \(before.number) took \(before.elapsed.brief), \(words)"))
    }
    return HTML.tag(
      "dl", ["class": "facts"],
      facts.flatMap { [HTML.tag("dt", [:], [$0]), HTML.tag("dd", [:], [text($1)])] })
  }

  private func failures(_ run: PastRun) -> [HTML] {
    run.records.compactMap { record in
      record.failure.map { error in
        HTML.tag(
          "div", ["class": "cause"],
          [
            HTML.tag("h3", [:], [text("\(record.step.id): \(error.summary)")]),
            HTML.tag("pre", [:], [text(error.detailLines.joined(separator: "\n"))]),
          ])
      }
    }
  }

  // MARK: the timeline

  private func drawing(_ timeline: Timeline) -> [HTML] {
    guard !timeline.bars.isEmpty else { return [] }
    let drawing = TimelineDrawing(timeline, of: spec) { text($0) }
    let keys: [(HTML, HTML)] = [
      ("key critical", "critical path"), ("key", "other steps"), ("key failed", "failed"),
    ]
    let legend = keys.flatMap { [HTML.tag("span", ["class": $0]), $1] }
    let more =
      drawing.omittedNodeCount == 0
      ? [] : [text(" \(drawing.omittedNodeCount.of("more node")) in the table.")]
    return [
      drawing.html, HTML.tag("p", ["class": "quiet"], legend + more), widths,
    ]
  }

  /// The radio buttons that zoom the timeline, by way of the style sheet.
  private var widths: HTML {
    let widths: [(HTML, HTML)] = [
      ("once", "1×"), ("twice", "2×"), ("fourfold", "4×"), ("tenfold", "10×"),
    ]
    let choices = widths.enumerated().map { index, width in
      let input =
        index == 0
        ? HTML.tag("input", ["type": "radio", "name": "width", "class": width.0, "checked": ""])
        : HTML.tag("input", ["type": "radio", "name": "width", "class": width.0])
      return HTML.tag("label", [:], [input, " ", width.1])
    }
    return HTML.tag("fieldset", [:], [HTML.tag("legend", [:], ["Timeline zoom"])] + choices)
  }

  private func steps(_ timeline: Timeline) -> HTML {
    let rows = timeline.bars.prefix(Self.stepLimit).map { bar -> [HTML] in
      [
        text(bar.id.description), text(bar.record.started.brief), text(bar.duration.brief),
        text(bar.isCritical ? "critical path" : bar.slack.brief), text(Self.result(bar.record)),
      ]
    }
    let rest = timeline.bars.count - rows.count
    let more = rest == 0 ? [] : [HTML.tag("p", ["class": "quiet"], [text("and \(rest) more")])]
    return details(
      "All steps",
      [table(["Step", "Started", "Took", "Slack", "Result"], numbers: 1..<4, rows)] + more)
  }

  private static func result(_ record: StepRecord) -> String {
    switch record.outcome {
    case .changed(let detail): detail.isEmpty ? "changed" : detail
    case .unchanged(let detail): detail.isEmpty ? "unchanged" : detail
    case .failed(let error): "failed: \(error.summary)"
    case .skipped(let because, _): "skipped because of \(because)"
    case .stopped: "stopped"
    }
  }

  // MARK: what proves it, and what changed

  private func evidence(_ run: PastRun) -> [HTML] {
    let gates = run.events.compactMap { event -> HTML? in
      guard case .gateOpened(let id, let evidence) = event.kind else { return nil }
      return HTML([
        HTML.tag("h3", [:], [text("\(id) after \(event.elapsed.brief)")]),
        HTML.tag("pre", [:], [text(evidence.joined(separator: "\n"))]),
      ])
    }
    return gates.isEmpty ? [] : [section("Quorum evidence", gates)]
  }

  /// Renders the steps whose duration changed most since the previous run.
  private func differences(_ timeline: Timeline, _ before: PastRun?) -> [HTML] {
    guard let before else { return [] }
    let durations = Timeline(before.records).durations
    let rows = timeline.bars.compactMap { bar -> (weight: Duration, row: [HTML])? in
      guard let old = durations[bar.id] else { return nil }
      let difference = TimelineResult.difference(bar.duration, old)
      guard !difference.isEmpty else { return nil }
      return (
        max(bar.duration - old, old - bar.duration),
        [text(bar.id.description), text(old.brief), text(bar.duration.brief), text(difference)]
      )
    }.sorted { $0.weight > $1.weight }.prefix(Self.differenceLimit).map(\.row)
    guard !rows.isEmpty else { return [] }
    let title = text("Compared with run \(before.number)")
    return [section(title, [table(["Step", "Before", "Now", ""], numbers: 1..<4, rows)])]
  }

  private var runs: HTML {
    let rows = history.runs.suffix(Self.runLimit).reversed().map { run -> [HTML] in
      [
        text("\(run.number)"), text(HistoryResult.time(run.began)), text(run.command),
        text(run.elapsed.brief), text("\(run.changes)"),
        text(RunEndingText.words(run, history.ending(of: run))),
      ]
    }
    let gaps = history.gaps.map { HTML.tag("p", ["class": "quiet"], [text($0)]) }
    return section(
      "Runs",
      [
        table(
          ["Run", "Started (UTC)", "Command", "Took", "Changes", "Result"], numbers: 3..<5, rows)
      ]
        + gaps)
  }
}
