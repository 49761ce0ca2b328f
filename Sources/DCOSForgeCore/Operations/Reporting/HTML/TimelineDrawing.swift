import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSupport

/// An SVG timeline of a run, with a lane for each node and a bar for each step. Horizontal
/// positions are percentages, so that the page can zoom the drawing.
struct TimelineDrawing {
  /// The bars of one node, in tracks within which they do not overlap.
  private struct Lane {
    var node: NodeName?
    var tracks: [[Timeline.Bar]] = []

    var hasCriticalOrFailedStep: Bool {
      tracks.contains { $0.contains { $0.isCritical || $0.record.failure != nil } }
    }

    mutating func add(_ bar: Timeline.Bar) {
      let free = tracks.firstIndex { ($0.last?.record.ended ?? .zero) <= bar.record.started }
      if let free { tracks[free].append(bar) } else { tracks.append([bar]) }
    }
  }

  private let timeline: Timeline
  private let text: (String) -> HTML
  private let lanes: [Lane]
  let omittedNodeCount: Int

  private static let laneLimit = 60
  /// The height of a track, in pixels like the sizes below.
  private static let trackHeight = 20
  private static let laneGap = 8
  private static let axisHeight = 24
  private static let labelWidth = 130
  private static let tickLimit = 10
  private static let ticks = [
    1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 86400, 604_800,
  ]

  init(_ timeline: Timeline, of spec: ClusterSpec, text: @escaping (String) -> HTML) {
    self.timeline = timeline
    self.text = text
    var lanes: [Lane] = []
    var places: [NodeName?: Int] = [:]
    for bar in timeline.bars {
      let place = places[bar.id.node] ?? lanes.count
      places[bar.id.node] = place
      if place == lanes.count { lanes.append(Lane(node: bar.id.node)) }
      lanes[place].add(bar)
    }
    let first = lanes.indices.sorted { one, other in
      (lanes[one].hasCriticalOrFailedStep ? 0 : 1, one) < (
        lanes[other].hasCriticalOrFailedStep ? 0 : 1, other
      )
    }.prefix(Self.laneLimit)
    omittedNodeCount = lanes.count - first.count
    let order = Dictionary(
      zip(spec.nodes.map(\.name), 1...), uniquingKeysWith: { first, _ in first })
    self.lanes = first.map { lanes[$0] }.sorted { one, other in
      Self.place(one.node, order) < Self.place(other.node, order)
    }
  }

  /// Returns a sort key: the cluster's lane, the cluster file's nodes in order, then the rest.
  private static func place(_ node: NodeName?, _ order: [NodeName: Int]) -> (Int, String) {
    guard let node else { return (0, "") }
    return (order[node] ?? .max, node.description)
  }

  private func height(_ lane: Lane) -> Int {
    lane.tracks.count * Self.trackHeight + Self.laneGap
  }

  private var positionedLanes: [(lane: Lane, top: Int)] {
    var top = Self.axisHeight
    return lanes.map { lane in
      defer { top += height(lane) }
      return (lane, top)
    }
  }

  private var totalHeight: HTML {
    HTML(Double(lanes.reduce(Self.axisHeight) { $0 + height($1) }))
  }

  var html: HTML {
    let labels = positionedLanes.map { lane, top in
      HTML.tag(
        "text", ["x": "0", "y": HTML(Double(top + 14))],
        [lane.node.map { text($0.description) } ?? "cluster"])
    }
    let bars: [HTML] = positionedLanes.flatMap { lane, top in
      lane.tracks.enumerated().flatMap { track, bars in
        bars.map { bar($0, top: top + track * Self.trackHeight) }
      }
    }
    let width = HTML(Double(Self.labelWidth))
    return HTML.tag(
      "div", ["class": "chart", "aria-hidden": "true"],
      [
        HTML.tag("svg", ["width": width, "height": totalHeight], labels),
        HTML.tag(
          "div", ["class": "scroll"],
          [HTML.tag("svg", ["width": "100%", "height": totalHeight], axis + bars)]),
      ])
  }

  private func percentOfWidth(_ time: Duration) -> Double {
    time / max(timeline.end, .milliseconds(1)) * 100
  }

  private var axis: [HTML] {
    let end = Int(timeline.end.wholeSeconds)
    let step = Self.ticks.first { end / $0 <= Self.tickLimit } ?? max(1, end / Self.tickLimit)
    return stride(from: 0, through: end, by: step).flatMap { second -> [HTML] in
      let place = HTML(percentOfWidth(.seconds(second)), "%")
      let line = HTML.tag("line", ["x1": place, "x2": place, "y1": "18", "y2": totalHeight])
      // A label this close to the right edge would be cut off.
      guard percentOfWidth(.seconds(second)) < 96 else { return [line] }
      let name = text(Duration.seconds(second).fileForm)
      return [line, HTML.tag("text", ["class": "axis", "x": place, "y": "12", "dx": "2"], [name])]
    }
  }

  private func bar(_ bar: Timeline.Bar, top: Int) -> HTML {
    let kind: HTML =
      switch bar.record.outcome {
      case .failed: "bar failed"
      case .stopped: "bar stopped"
      default: bar.isCritical ? "bar critical" : "bar"
      }
    let title =
      "\(bar.id): \(bar.duration.brief), from \(bar.record.started.brief) to "
      + "\(bar.record.ended.brief), slack \(bar.slack.brief)"
    return HTML.tag(
      "svg",
      [
        "class": kind, "x": HTML(percentOfWidth(bar.record.started), "%"), "y": HTML(Double(top)),
        "width": HTML(max(0.2, percentOfWidth(bar.duration)), "%"), "height": "18",
      ],
      [
        HTML.tag("title", [:], [text(title)]),
        HTML.tag("rect", ["width": "100%", "height": "100%", "rx": "2"]),
        HTML.tag("text", ["x": "4", "y": "13"], [text(bar.id.kind.rawValue)]),
      ])
  }
}
