import ForgeModel
import ForgePlanning
import ForgeSupport
import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of the estimate of a run's duration from earlier runs.
@Suite(.limited(.cpu)) struct RunEstimateTests {
  /// The number of simulated runs. Fewer than ten are too few to measure a share of 80%.
  private static let count = UInt64(max(10, TestSize.seeds(default: 10)))

  private func up(_ seed: UInt64) throws -> RunReport {
    try Simulated.up(on: SimulatedCluster(seed: seed)).report
  }

  @Test func atLeast80PercentOfRunsFinishWithinTheEstimatedRange() throws {
    let past = try (1...5).map { try up($0) }
    let estimate = try #require(
      RunEstimate(past[0].plan, of: Samples.spec, from: past.map(\.records)))
    let times = try (101...(100 + Self.count)).map { try up($0).elapsed }
    let hits = times.count { estimate.range.contains($0) }
    #expect(hits * 100 >= times.count * 80, "\(hits) of \(times.count) in \(estimate)")
    // The estimated range of durations must also be narrow enough to be useful.
    #expect(estimate.range.upperBound < estimate.range.lowerBound * 8 / 5)
    #expect(estimate.range.contains(estimate.likely))
    #expect(estimate.last == past.last?.records.map(\.ended).max())
  }

  @Test func timesOfFirstUpPredictWipeDurationWithinAFactorOfOneAndAHalf() throws {
    let bench = Bench(seed: 1)
    let first = try bench.up()
    let wipe = try bench.wipe(["lxb001"], rejoins: true)
    let estimate = try #require(RunEstimate(wipe.plan, of: bench.spec, from: [first.records]))
    let ratio = estimate.likely / (wipe.records.map(\.ended).max() ?? .zero)
    #expect((1 / 1.5...1.5).contains(ratio), "\(ratio)")
  }

  /// Returns the records of a run on a fast host, in which each step took a third of its typical
  /// time, and `quorum` 4 s because the installation had waited for ZooKeeper.
  private func quick(_ report: RunReport) -> [StepRecord] {
    report.plan.steps.map {
      let time = $0.id.kind == .quorum ? .seconds(4) : $0.id.kind.row.typicalDuration / 3
      return StepRecord(step: $0, outcome: .changed(""), started: .zero, ended: time)
    }
  }

  /// The times were measured with the lab's realistic release, and `start` also with DC/OS 2.2.1.
  @Test(arguments: TestSize.sample([(PowerAction.start, 49), (.start, 90), (.restart, 128)]))
  func bootOfMastersIsNotEstimatedFromTheirInstallationOrFromAgents(
    _ action: PowerAction, _ measured: Int
  ) throws {
    let bench = Bench(seed: 1)
    let past = [try bench.up(), try bench.power(.restart, ["lxb001"])].map(quick)
    if action == .start { _ = try bench.power(.stop) }
    let run = try bench.power(action, action == .start ? [] : ["lxzk01", "lxzk02", "lxzk03"])
    let first = try #require(RunEstimate(run.plan, of: bench.spec, from: past))
    #expect((1 / 1.5...1.5).contains(first.likely / .seconds(measured)), "\(first.text)")
    let second = try #require(RunEstimate(run.plan, of: bench.spec, from: past + [quick(run)]))
    #expect(second.likely < first.likely / 1.5, "\(second.text)")
  }

  @Test func estimateOmitsThePreviousRunsDurationIfThatRunHadDifferentSteps() throws {
    let report = try up(1)
    let agents = report.records.filter { $0.step.id.kind == .installAgent }
    let estimate = try #require(RunEstimate(report.plan, of: Samples.spec, from: [agents]))
    #expect(estimate.last == nil)
    #expect((1 / 1.5...1.5).contains(estimate.likely / report.elapsed))
    #expect(RunEstimate(Plan(steps: []), of: Samples.spec, from: [report.records]) == nil)
  }

  /// The step times come from the journal file of earlier runs, which may contain any value.
  @Test func extremeStepDurationsFromEarlierRunsDoNotCrashTheEstimate() throws {
    let report = try up(1)
    let times: [Duration] = [.milliseconds(Int64.max), .milliseconds(Int64.min), .zero]
    for (started, ended) in times.flatMap({ one in times.map { (one, $0) } }) {
      let records = report.records.map {
        StepRecord(step: $0.step, outcome: .changed(""), started: started, ended: ended)
      }
      let estimate = RunEstimate(report.plan, of: Samples.spec, from: [records])
      #expect(estimate?.text.hasPrefix("Takes about") == true)
    }
  }

  @Test(arguments: [
    (14, "Takes about 14 min (11 to 16), last run 14m00s."),
    (1, "Takes about 60 s (50 to 70), last run 1m00s."),
  ])
  func estimateTextUsesSecondsOrMinutesDependingOnDuration(_ minutes: Int, _ words: String) throws {
    let kind = StepKind.installAgent
    let step = PlannedStep(
      .plain(StepID(kind, Samples.name("lxb001"))), reason: "", limit: .seconds(9))
    let record = StepRecord(
      step: step, outcome: .changed(""), started: .zero, ended: .seconds(60 * minutes))
    let estimate = RunEstimate(Plan(steps: [step]), of: Samples.spec, from: [[record]])
    #expect(estimate?.text == words)
  }

  @Test func firstRunIsEstimatedFromSimulatedTimesUnlessVMsAreEmulated() throws {
    let report = try up(71)
    var plan = report.plan
    let elapsed = report.elapsed
    let estimate = try #require(RunEstimate(plan, of: Samples.spec, from: []))
    #expect(estimate.text.hasSuffix("(simulated estimate; no earlier runs)."))
    #expect(estimate.range.lowerBound / 2 < elapsed && elapsed < estimate.range.upperBound * 2)
    plan.isEmulated = true
    #expect(RunEstimate(plan, of: Samples.spec, from: []) == nil)
  }
}
