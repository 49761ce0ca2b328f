package import ForgeModel
package import ForgePlanning
import ForgeSupport

/// How long a run probably takes.
package struct RunEstimate: Hashable, Sendable {
  /// Half of all such runs take no longer.
  package let likely: Duration
  /// Eight of ten take so long.
  package let range: ClosedRange<Duration>
  /// How long the last run took that did the same steps; nil without one.
  package let last: Duration?
  /// Whether all times are the usual ones, since no run was recorded.
  private let isGuessed: Bool

  /// The durations of steps by their kind.
  private typealias Times = [StepKind: [Duration]]

  /// How many runs are played through; fewer of large plans.
  private static let (draws, steps) = (100, 50_000)
  /// How much faster or slower a whole run may be than those before, in per cent: the machines are
  /// not always equally busy.
  private static let spread = 18
  /// No step counts for more.
  private static let longest = Duration.seconds(7 * 24 * 3600)

  /// Plays the plan through many times with durations that its kinds of steps had in `runs`, the
  /// records of earlier ones.
  ///
  /// A kind that none of them had takes its usual time. Nil when the plan changes nothing, and for
  /// the first run of emulated machines: their speed is that of the host.
  package init?(_ plan: Plan, _ limits: ParallelSpec, from past: [[StepRecord]]) {
    let runs = past.map(Self.times).filter { !$0.isEmpty }
    let all = runs.reduce(into: Times()) { $0.merge($1, uniquingKeysWith: +) }
    guard plan.hasChanges, !runs.isEmpty || !plan.isEmulated else { return nil }
    let counts = Dictionary(grouping: plan.steps, by: \.id.kind).mapValues(\.count)
    let same = past.last { Self.times($0).mapValues(\.count) == counts }
    last = same?.map { min(max($0.ended, .zero), Self.longest) }.max()
    isGuessed = runs.isEmpty
    var generator = SeededGenerator(seed: 1)
    let count = min(Self.draws, max(5, Self.steps / plan.steps.count))
    let beginning = Scheduler(plan: plan, limits: limits)
    let lengths = (0..<count).map { draw in
      // Each run and each speed has its turn: drawn by chance, they would blur the range.
      let run = runs.isEmpty ? [:] : runs[draw % runs.count]
      let speed = 100 - Self.spread + (2 * draw + 1) * Self.spread / count
      return Self.length(of: plan, from: beginning) { kind in
        let times = run[kind] ?? all[kind] ?? [kind.row.usualTime]
        return times[generator.index(below: times.count)] * speed / 100
      }
    }.sorted()
    likely = lengths[count / 2]
    range = lengths[(count - 1) / 10]...lengths[count * 9 / 10]
  }

  private static func times(_ records: [StepRecord]) -> Times {
    records.reduce(into: Times()) { times, record in
      switch record.outcome {
      case .changed, .unchanged:
        // The journal may hold any number.
        let time = min(max(record.ended - record.started, .zero), longest)
        times[record.step.id.kind, default: []].append(time)
      case .failed, .skipped, .stopped: break
      }
    }
  }

  /// A step that runs: when it ends.
  private struct End: Comparable {
    var time: Duration
    var index: Int

    static func < (one: Self, other: Self) -> Bool { one.time < other.time }
  }

  /// The length of a run in which steps begin as in a real one, and take so long.
  private static func length(
    of plan: Plan, from beginning: Scheduler, _ duration: (StepKind) -> Duration
  ) -> Duration {
    var run = beginning
    var (now, ends) = (Duration.zero, Heap<End>())
    while true {
      for index in run.start() {
        ends.insert(End(time: now + duration(plan.steps[index].id.kind), index: index))
      }
      guard let end = ends.removeFirst() else { return now }
      now = end.time
      run.finish(
        end.index,
        StepRecord(
          step: plan.steps[end.index], outcome: .changed(""), started: now, ended: now))
    }
  }

  /// A line for people, such as `Takes about 14 min (11 to 19)`.
  package var text: String {
    let isShort = range.upperBound < .seconds(180)
    func number(_ time: Duration) -> Int64 {
      isShort ? max(1, (time.wholeSeconds + 5) / 10) * 10 : (time.wholeSeconds + 30) / 60
    }
    let (least, most) = (number(range.lowerBound), number(range.upperBound))
    return "Takes about \(number(likely)) \(isShort ? "s" : "min")"
      + (least == most ? "" : " (\(least) to \(most))")
      + (last.map { ", last run \($0.brief)" } ?? "")
      + (isGuessed ? " (simulated estimate; no earlier runs)." : ".")
  }
}
