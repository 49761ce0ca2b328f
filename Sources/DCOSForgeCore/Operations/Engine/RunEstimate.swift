package import ForgeModel
package import ForgePlanning
import ForgeSupport
import HeapModule

/// An estimate of how long a plan takes, from simulating it many times.
package struct RunEstimate: Hashable, Sendable {
  /// The median duration of the simulated runs.
  package let likely: Duration
  /// The range that holds eight out of ten simulated runs.
  package let range: ClosedRange<Duration>
  /// The duration of the most recent run that had the same steps.
  package let last: Duration?
  private let usesDefaultDurations: Bool

  /// What a step waits for on the masters, which takes most of its time.
  private enum MasterWait: Hashable {
    case nothing
    /// The end of an installation or upgrade, whose step may already have waited for ZooKeeper.
    case installation
    /// A restart of their services, as in a restore.
    case services
    case boot

    init(of steps: [PlannedStep], masters: Set<NodeName>) {
      let waits = steps.first { $0.id.kind == .quorum }?.waits ?? []
      let kinds = Set(waits.filter { $0.node.map(masters.contains) ?? true }.map(\.kind))
      if !kinds.isDisjoint(with: [.installMaster, .upgradeMasters]) {
        self = .installation
      } else if kinds.contains(.reachable) {
        self = .boot
      } else {
        self = kinds.isEmpty ? .nothing : .services
      }
    }
  }

  /// A group of steps that take about the same time.
  private struct StepGroup: Hashable {
    let kind: StepKind
    let wait: MasterWait

    init(_ step: PlannedStep, in run: MasterWait, masters: Set<NodeName>) {
      kind = step.id.kind
      wait =
        switch kind {
        case .quorum, .health: run
        case .restart where step.id.node.map(masters.contains) == true: .boot
        default: .nothing
        }
    }

    /// Whether the duration depends on DC/OS's timers more than on the host's speed.
    var followsTimers: Bool { kind == .quorum || kind == .restart && wait == .boot }

    /// Returns the duration to assume if no past run had such a step: the default times `pace`.
    func usualDuration(pace: Double) -> Duration {
      let isOnlyVerified = [.quorum, .health].contains(kind) && wait == .nothing
      let usual = (isOnlyVerified ? usualVerification : kind.row.typicalDuration) * pace
      return followsTimers && wait == .boot ? max(usual, masterBoot) : usual
    }
  }

  private typealias Times = [StepGroup: [Duration]]

  private static let maximumSimulations = 100
  private static let steps = 50_000
  /// How much faster or slower than earlier runs a run may be, because the machines' load varies.
  /// It is calibrated so that the range holds 80% of a simulated cluster's runs.
  private static let speedSpreadPercent = 22
  private static let usualVerification = Duration.seconds(10)
  /// The time in which a master is back after a boot, even on a fast host. DC/OS 2.2.1 took 46 s,
  /// and up to 2.1.0 its services also wait 30 s for Exhibitor's first poll.
  private static let masterBoot = Duration.seconds(50)
  private static let maximumStepDuration = Duration.seconds(7 * 24 * 3600)

  /// Simulates the plan with the step durations of `past` runs, or else with defaults scaled to
  /// their speed. Returns nil if the plan changes nothing, and for the first run on emulated VMs,
  /// whose speed depends on the hypervisor's hardware.
  package init?(_ plan: Plan, of spec: ClusterSpec, from past: [[StepRecord]]) {
    let masters = Set(spec.nodes(.master).map(\.name))
    let runs = past.map { Self.times($0, masters) }.filter { !$0.isEmpty }
    let all = runs.reduce(into: Times()) { $0.merge($1, uniquingKeysWith: +) }
    guard plan.hasChanges, !runs.isEmpty || !plan.isEmulated else { return nil }
    let wait = MasterWait(of: plan.steps, masters: masters)
    let counts = Dictionary(grouping: plan.steps) { StepGroup($0, in: wait, masters: masters) }
      .mapValues(\.count)
    let same = past.last { Self.times($0, masters).mapValues(\.count) == counts }
    last = same?.map { min(max($0.ended, .zero), Self.maximumStepDuration) }.max()
    usesDefaultDurations = runs.isEmpty
    let pace = Self.pace(of: all)
    var generator = SeededGenerator(seed: 1)
    let count = min(Self.maximumSimulations, max(5, Self.steps / plan.steps.count))
    let beginning = Scheduler(plan: plan, limits: plan.parallel ?? spec.parallel)
    let lengths = (0..<count).map { draw in
      // The estimate's simulations cycle through the past runs and use evenly spaced speed
      // factors, because random sampling would add noise to the estimated range.
      let run = runs.isEmpty ? [:] : runs[draw % runs.count]
      let speed = 100 - Self.speedSpreadPercent + (2 * draw + 1) * Self.speedSpreadPercent / count
      return Self.length(of: plan, from: beginning) { step in
        let work = StepGroup(step, in: wait, masters: masters)
        let times = run[work] ?? all[work] ?? [work.usualDuration(pace: pace)]
        return times[generator.index(below: times.count)] * speed / 100
      }
    }.sorted()
    likely = lengths[count / 2]
    range = lengths[(count - 1) / 10]...lengths[count * 9 / 10]
  }

  private static func times(_ records: [StepRecord], _ masters: Set<NodeName>) -> Times {
    let wait = MasterWait(of: records.map(\.step), masters: masters)
    return records.reduce(into: Times()) { times, record in
      switch record.outcome {
      case .changed, .unchanged:
        // The duration is clamped, because it comes from the journal of past runs, which may
        // contain any number.
        let time = min(max(record.ended - record.started, .zero), maximumStepDuration)
        times[StepGroup(record.step, in: wait, masters: masters), default: []].append(time)
      case .failed, .skipped, .stopped: break
      }
    }
  }

  /// Returns the ratio of the recorded step durations to the default durations.
  private static func pace(of times: Times) -> Double {
    var recorded = Duration.zero
    var usual = Duration.zero
    for (work, durations) in times where !work.followsTimers {
      recorded = durations.reduce(recorded, +)
      usual += work.kind.row.typicalDuration * durations.count
    }
    return usual > .zero ? min(recorded / usual, 100) : 1
  }

  private struct StepCompletion: Comparable {
    var time: Duration
    var index: Int

    static func < (one: Self, other: Self) -> Bool {
      (one.time, one.index) < (other.time, other.index)
    }
  }

  /// Returns the length of a simulated run, whose steps are scheduled as in a real one.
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
      guard let end = ends.popMin() else { return now }
      now = end.time
      run.finish(
        end.index,
        StepRecord(
          step: plan.steps[end.index], outcome: .changed(""), started: now, ended: now))
    }
  }

  /// The estimate as a line, such as `Takes about 14 min (11 to 19)`.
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
