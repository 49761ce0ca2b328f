import FoundationEssentials
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of the plan's step order against the critical path and other orders of the same steps.
@Suite(.limited(.cpu)) struct RunOrderTests {
  private func up(_ spec: ClusterSpec, seed: UInt64) throws -> RunReport {
    var driver = SimulationDriver(Rehearsal(spec), Scenario(seed: seed))
    driver.runScenarioCommand()
    let run = driver.simulationRun
    #expect(run.violation == nil, "\(run.violation ?? "")")
    let report = try #require(run.commandRuns.first?.report)
    #expect(report.status == .success)
    return report
  }

  @Test(arguments: TestSize.isLarge ? [7, 50, 200] : [7, 20])
  func runWithUnlimitedParallelismTakesAsLongAsItsCriticalPath(nodes: Int) throws {
    var spec = Samples.cluster(of: nodes)
    let parallel = spec.parallel
    for limit: WritableKeyPath<ParallelSpec, Int> in [\.steps, \.machines, \.transfers, \.installs]
    {
      spec.parallel[keyPath: limit] = 1000
    }
    #expect(spec.parallel != parallel)
    let report = try up(spec, seed: 1)
    let path = CriticalPath(report.records).duration
    #expect(report.elapsed <= path * 1.02 + .seconds(2), "\(report.elapsed), path \(path)")
    let install = try #require(report.plan.steps.first { $0.id.kind == .installMaster })
    #expect(install.waits.allSatisfy { $0.node.flatMap(spec.node)?.role == .master })
  }

  @Test func runDurationEqualsTheCriticalPathPlusWaitsCausedByParallelismLimits() throws {
    var spec = Samples.spec
    spec.parallel.preparations = 1
    let report = try up(spec, seed: 1)
    let path = CriticalPath(report.records)
    #expect(path.total == report.elapsed)
    #expect(path.duration < report.elapsed * 0.8)
    #expect(path.text.contains("wait for a slot ("))
  }

  /// Only the number of nodes set up at once is restricted, as it is for emulated VMs. With
  /// `DCOSFORGE_TEST_LARGE`, the test tries 200 orders for each cluster, and up to 200 nodes.
  @Test(
    arguments: TestSize.isLarge
      ? [(7, 2, 200), (50, 4, 200), (200, 16, 200)] : [(7, 2, 50), (20, 4, 10)])
  func runWithLimitedParallelismIsWithinTenPercentOfTheBestRandomOrder(
    nodes: Int, preparations: Int, orders: Int
  ) throws {
    var spec = Samples.cluster(of: nodes)
    spec.parallel.preparations = preparations
    let report = try up(spec, seed: 1)
    var numbers = SeededNumbers(seed: 1)
    let others = (0..<orders).map { _ in
      let drawn = report.plan.steps.map { (step: $0, number: numbers.below(1 << 30)) }
      let steps = drawn.sorted { $0.number < $1.number }.map(\.step)
      return replay(report, Plan(steps: steps), spec.parallel)
    }
    let best = try #require(others.min())
    #expect(report.elapsed <= best * 1.1, "\(report.elapsed), best \(best)")
  }

  /// The bootstrap node goes first. Only generating DC/OS's configuration, serving it, and booting
  /// masters from a prepared layer may exceed the limit.
  @Test func withoutKVMNoMoreNodesAreSetUpAtOnceThanTheHypervisorHasProcessors() throws {
    let host = HostFacts(
      name: "emulated", version: "", processors: 2, freeMemory: .gibibytes(128), offersKVM: false)
    let report = try Simulated.up(on: SimulatedCluster(seed: 1, host: host)).report
    #expect(report.status == .success)
    let preparing = report.records.filter { $0.step.id.kind.row.usesPreparationSlot }
    let exceeding = preparing.map(\.step).filter(\.mayExceedPreparationLimit).map(\.id)
    #expect(
      Set(exceeding.map(\.description)) == [
        "generate lxcm02", "serve lxcm02", "machine lxzk01", "machine lxzk02", "machine lxzk03",
      ])
    let limited = preparing.filter { record in
      !exceeding.contains { $0 == record.step.id || $0 == StepID(.machine, record.step.id.node) }
    }
    for record in limited {
      let others = limited.filter {
        $0.started <= record.started && record.started < $0.ended
      }
      #expect(Set(others.map(\.step.id.node)).count <= 2, "\(record.step.id)")
    }
    let generate = try #require(preparing.first { $0.step.id.kind == .generate })
    let later = preparing.filter {
      $0.step.id.kind == .prerequisites && $0.started > generate.started
    }
    #expect(later.count >= 4)
    var spec = Samples.spec
    spec.parallel.preparations = 5
    #expect(spec.parallel(on: ["": host]).preparations == 5)
    #expect(Samples.spec.parallel(on: ["": SimulatedCluster.standardHost]).preparations == nil)
  }

  /// Returns how long the report's steps would take if they were scheduled in the order of `plan`.
  private func replay(_ report: RunReport, _ plan: Plan, _ limits: ParallelSpec) -> Duration {
    let records = Dictionary(uniqueKeysWithValues: report.records.map { ($0.step.id, $0) })
    var run = Scheduler(plan: plan, limits: limits)
    var now = Duration.zero
    var running: [(ends: Duration, place: Int, record: StepRecord)] = []
    while true {
      for place in run.start() {
        guard let record = records[plan.steps[place].id] else { continue }
        running.append((now + record.ended - record.started, place, record))
      }
      guard let next = running.indices.min(by: { running[$0].ends < running[$1].ends }) else {
        return now
      }
      let (ends, place, record) = running.remove(at: next)
      now = ends
      run.finish(place, record)
    }
  }
}
