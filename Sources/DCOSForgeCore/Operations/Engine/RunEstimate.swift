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

  /// Steps that take about equally long.
  private struct Work: Hashable {
    let kind: StepKind
    /// Gates pass at once unless the run starts masters, which takes most of its time.
    let isOnlyVerified: Bool

    init(_ step: PlannedStep, startsMasters: Bool) {
      kind = step.id.kind
      isOnlyVerified = [.quorum, .health].contains(kind) && !startsMasters
    }
  }

  private static func startsMasters(_ steps: [PlannedStep]) -> Bool {
    steps.contains { $0.id.kind == .quorum && !$0.waits.isEmpty }
  }

  private typealias Times = [Work: [Duration]]

  /// How many runs are played through; fewer of large plans.
  private static let draws = 100
  private static let steps = 50_000
  /// How much faster or slower a whole run may be than those before, in per cent: the machines are
  /// not always equally busy.
  private static let spread = 22
  private static let usualVerification = Duration.seconds(10)
  /// No step counts for more.
  private static let longest = Duration.seconds(7 * 24 * 3600)

  /// Plays the plan through many times with durations that its kinds of steps had in `runs`, the
  /// records of earlier ones.
  ///
  /// A kind that none of them had takes its usual time, scaled by how fast they were. Nil when the
  /// plan changes nothing, and for the first run of emulated machines, whose speed is the host's.
  package init?(_ plan: Plan, _ limits: ParallelSpec, from past: [[StepRecord]]) {
    let runs = past.map(Self.times).filter { !$0.isEmpty }
    let all = runs.reduce(into: Times()) { $0.merge($1, uniquingKeysWith: +) }
    guard plan.hasChanges, !runs.isEmpty || !plan.isEmulated else { return nil }
    let startsMasters = Self.startsMasters(plan.steps)
    let counts = Dictionary(grouping: plan.steps) { Work($0, startsMasters: startsMasters) }
      .mapValues(\.count)
    let same = past.last { Self.times($0).mapValues(\.count) == counts }
    last = same?.map { min(max($0.ended, .zero), Self.longest) }.max()
    isGuessed = runs.isEmpty
    let pace = Self.pace(of: all)
    var generator = SeededGenerator(seed: 1)
    let count = min(Self.draws, max(5, Self.steps / plan.steps.count))
    let beginning = Scheduler(plan: plan, limits: limits)
    let lengths = (0..<count).map { draw in
      // Each run and each speed has its turn: drawn by chance, they would blur the range.
      let run = runs.isEmpty ? [:] : runs[draw % runs.count]
      let speed = 100 - Self.spread + (2 * draw + 1) * Self.spread / count
      return Self.length(of: plan, from: beginning) { step in
        let work = Work(step, startsMasters: startsMasters)
        let usual = (work.isOnlyVerified ? Self.usualVerification : work.kind.row.usualTime) * pace
        let times = run[work] ?? all[work] ?? [usual]
        return times[generator.index(below: times.count)] * speed / 100
      }
    }.sorted()
    likely = lengths[count / 2]
    range = lengths[(count - 1) / 10]...lengths[count * 9 / 10]
  }

  private static func times(_ records: [StepRecord]) -> Times {
    let startsMasters = startsMasters(records.map(\.step))
    return records.reduce(into: Times()) { times, record in
      switch record.outcome {
      case .changed, .unchanged:
        // The journal may hold any number.
        let time = min(max(record.ended - record.started, .zero), longest)
        times[Work(record.step, startsMasters: startsMasters), default: []].append(time)
      case .failed, .skipped, .stopped: break
      }
    }
  }

  /// The recorded time as a multiple of the usual time.
  ///
  /// The quorum follows timers, not the host.
  private static func pace(of times: Times) -> Double {
    var recorded = Duration.zero
    var usual = Duration.zero
    for (work, durations) in times where work.kind != .quorum {
      recorded = durations.reduce(recorded, +)
      usual += work.kind.row.usualTime * durations.count
    }
    return usual > .zero ? min(recorded / usual, 100) : 1
  }

  /// A step that runs: when it ends.
  private struct End: Comparable {
    var time: Duration
    var index: Int

    static func < (one: Self, other: Self) -> Bool { one.time < other.time }
  }

  /// The length of a run in which steps begin as in a real one, and take so long.
  private static func length(
    of plan: Plan, from beginning: Scheduler, _ duration: (PlannedStep) -> Duration
  ) -> Duration {
    var run = beginning
    var now = Duration.zero
    var ends = Heap<End>()
    while true {
      for index in run.start() {
        ends.insert(End(time: now + duration(plan.steps[index]), index: index))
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
    let least = number(range.lowerBound)
    let most = number(range.upperBound)
    return "Takes about \(number(likely)) \(isShort ? "s" : "min")"
      + (least == most ? "" : " (\(least) to \(most))")
      + (last.map { ", last run \($0.brief)" } ?? "")
      + (isGuessed ? " (simulated estimate; no earlier runs)." : ".")
  }
}
