import ForgeLibvirtXML
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests that planning time grows linearly with the number of nodes.
@Suite(.limited(.cpu), .serialized) struct ScaleTests {
  /// Returns the CPU time, in seconds, of the fastest of three runs.
  private func seconds(of work: () -> Int) -> Double {
    var best = Double.infinity
    for _ in 0..<3 { best = min(best, processorSeconds { _ = work() }) }
    return best
  }

  /// Ten times as many nodes may take up to twenty times as long, which leaves a margin for noise.
  @Test(
    .enabled(if: TestSize.isLarge, "slow: make test-long"),
    arguments: [(false, 1), (true, 1), (false, 50)])
  func planningTimeIsLinearInNumberOfNodes(isInstalled: Bool, hosts: Int) {
    let few = seconds(of: makePlanningBenchmark(500, isInstalled: isInstalled, on: hosts))
    let many = seconds(of: makePlanningBenchmark(5000, isInstalled: isInstalled, on: hosts))
    print("a plan of 500 nodes on \(hosts) hosts: \(few) s, of 5000: \(many) s")
    #expect(many < 20 * few, "\(few) s, \(many) s")
  }

  @Test(.enabled(if: TestSize.isLarge, "slow: make test-long"))
  func planningTimeOfARestartIsLinearInNumberOfAgentsAndTasks() {
    let times = [100, 250, 500, 1000].map { count in
      let work = makeDrainPlanningBenchmark(agents: count)
      let time = seconds { (try? work()) ?? 0 }
      print("a restart's plan of \(count) agents with \(10 * count) tasks: \(time) s")
      return time
    }
    #expect(times[3] < 20 * times[0], "\(times)")
  }
}
