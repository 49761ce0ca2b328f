package import ForgeModel
package import ForgePlanning
import ForgeSupport

/// Estimates how long a plan will take to run, by simulating it many times.
package struct RunEstimate: Hashable, Sendable {
  /// This is the median duration of the simulated runs.
  package let likely: Duration
  /// Eight out of ten simulated runs have a duration within this range.
  package let range: ClosedRange<Duration>
  /// This is the duration of the most recent run that had the same steps, or nil if there was no
  /// such run.
  package let last: Duration?
  /// This is true if no earlier run was recorded, so that the estimate uses only each step kind's
  /// default duration.
  private let usesDefaultDurations: Bool

  /// Identifies a group of steps that take about the same time.
  private struct StepGroup: Hashable {
    let kind: StepKind
    /// This is true for a `quorum` or `health` step in a run that starts no masters.
    ///
    /// Such a step passes at once, whereas it takes most of a run's time if it has to wait for
    /// masters to start.
    let isOnlyVerified: Bool

    init(_ step: PlannedStep, startsMasters: Bool) {
      kind = step.id.kind
      isOnlyVerified = [.quorum, .health].contains(kind) && !startsMasters
    }
  }

  private static func startsMasters(_ steps: [PlannedStep]) -> Bool {
    steps.contains { $0.id.kind == .quorum && !$0.waits.isEmpty }
  }

  private typealias Times = [StepGroup: [Duration]]

  /// At most this many runs are simulated.
  ///
  /// Large plans get fewer simulations.
  private static let maximumSimulations = 100
  private static let steps = 50_000
  /// A whole run may be this many percent faster or slower than earlier runs, because the load on
  /// the machines varies.
  ///
  /// The value is calibrated so that the range holds 80% of a simulated cluster's runs.
  private static let speedSpreadPercent = 24
  private static let usualVerification = Duration.seconds(10)
  /// Recorded durations are capped at this value.
  private static let maximumStepDuration = Duration.seconds(7 * 24 * 3600)

  /// Simulates the plan many times, using the durations that each kind of step had in the `past`
  /// runs.
  ///
  /// A kind of step that no past run had gets its default duration, scaled by the speed of the past
  /// runs. Returns nil if the plan changes nothing. Also returns nil for the first run on emulated
  /// VMs, whose speed depends on the hypervisor's hardware.
  package init?(_ plan: Plan, _ limits: ParallelSpec, from past: [[StepRecord]]) {
    let runs = past.map(Self.times).filter { !$0.isEmpty }
    let all = runs.reduce(into: Times()) { $0.merge($1, uniquingKeysWith: +) }
    guard plan.hasChanges, !runs.isEmpty || !plan.isEmulated else { return nil }
    let startsMasters = Self.startsMasters(plan.steps)
    let counts = Dictionary(grouping: plan.steps) { StepGroup($0, startsMasters: startsMasters) }
      .mapValues(\.count)
    let same = past.last { Self.times($0).mapValues(\.count) == counts }
    last = same?.map { min(max($0.ended, .zero), Self.maximumStepDuration) }.max()
    usesDefaultDurations = runs.isEmpty
    let pace = Self.pace(of: all)
    var generator = SeededGenerator(seed: 1)
    let count = min(Self.maximumSimulations, max(5, Self.steps / plan.steps.count))
    let beginning = Scheduler(plan: plan, limits: limits)
    let lengths = (0..<count).map { draw in
      // The estimate's simulations cycle through the past runs and use evenly spaced speed
      // factors, because random sampling would add noise to the estimated range.
      let run = runs.isEmpty ? [:] : runs[draw % runs.count]
      let speed = 100 - Self.speedSpreadPercent + (2 * draw + 1) * Self.speedSpreadPercent / count
      return Self.length(of: plan, from: beginning) { step in
        let work = StepGroup(step, startsMasters: startsMasters)
        let usual =
          (work.isOnlyVerified ? Self.usualVerification : work.kind.row.typicalDuration) * pace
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
        // The duration is clamped, because it comes from the journal of past runs, which may
        // contain any number.
        let time = min(max(record.ended - record.started, .zero), maximumStepDuration)
        times[StepGroup(record.step, startsMasters: startsMasters), default: []].append(time)
      case .failed, .skipped, .stopped: break
      }
    }
  }

  /// Returns the ratio of the recorded step durations to the default durations.
  ///
  /// The `quorum` step is excluded, because its duration depends on timers and not on the host's
  /// speed.
  private static func pace(of times: Times) -> Double {
    var recorded = Duration.zero
    var usual = Duration.zero
    for (work, durations) in times where work.kind != .quorum {
      recorded = durations.reduce(recorded, +)
      usual += work.kind.row.typicalDuration * durations.count
    }
    return usual > .zero ? min(recorded / usual, 100) : 1
  }

  /// Records when a running step of the simulation will finish.
  private struct StepCompletion: Comparable {
    var time: Duration
    var index: Int

    static func < (one: Self, other: Self) -> Bool { one.time < other.time }
  }

  /// Returns the length of a simulated run, in which steps are scheduled as in a real run and each
  /// step takes the time that `duration` returns.
  private static func length(
    of plan: Plan, from beginning: Scheduler, _ duration: (PlannedStep) -> Duration
  ) -> Duration {
    var run = beginning
    var now = Duration.zero
    var ends = Heap<StepCompletion>()
    while true {
      for index in run.start() {
        ends.insert(StepCompletion(time: now + duration(plan.steps[index]), index: index))
      }
      guard let end = ends.removeFirst() else { return now }
      now = end.time
      run.finish(
        end.index,
        StepRecord(
          step: plan.steps[end.index], outcome: .changed(""), started: now, ended: now))
    }
  }

  /// Returns the estimate as a line for the operator, such as `Takes about 14 min (11 to 19)`.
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
      + (usesDefaultDurations ? " (simulated estimate; no earlier runs)." : ".")
  }
}
