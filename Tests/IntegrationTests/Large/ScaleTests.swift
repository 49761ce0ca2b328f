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
}
