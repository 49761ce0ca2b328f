import ForgeLibvirtXML
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeSimulation
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated

/// The time for a plan grows with its nodes, not with their square.
@Suite(.limited(.cpu), .serialized) struct ScaleTests {
  /// The CPU seconds of the fastest of three runs.
  private func seconds(of work: () -> Int) -> Double {
    var best = Double.infinity
    for _ in 0..<3 { best = min(best, processorSeconds { _ = work() }) }
    return best
  }

  /// Ten times as many nodes cost ten times as much, with a margin for noise.
  @Test(
    .enabled(if: TestSize.isLarge, "slow: make test-long"),
    arguments: [(false, 1), (true, 1), (false, 50)])
  func aPlanCostsTheSameForEachNode(isThere: Bool, hosts: Int) {
    let few = seconds(of: planningWork(500, isThere: isThere, on: hosts))
    let many = seconds(of: planningWork(5000, isThere: isThere, on: hosts))
    print("a plan of 500 nodes on \(hosts) hosts: \(few) s, of 5000: \(many) s")
    #expect(many < 20 * few, "\(few) s, \(many) s")
  }
}
