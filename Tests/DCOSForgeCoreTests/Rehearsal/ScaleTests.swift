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

/// Tests that the cost of a run grows linearly with the number of nodes.
@Suite(.limited(.cpu), .serialized) struct ScaleTests {
  @Test(arguments: [(false, 1), (true, 1), (false, 50)])
  func plannerProducesStepsForAClusterWithHundredsOfNodes(isInstalled: Bool, hosts: Int) {
    let count = TestSize.isLarge ? 5000 : 300
    let steps = makePlanningBenchmark(count, isInstalled: isInstalled, on: hosts)()
    let minimum = isInstalled ? 1 : 8 * count
    #expect(steps >= minimum)
  }

  @Test func planOfARestartNamesEveryAppOfALargeCluster() throws {
    #expect(try makeDrainPlanningBenchmark(agents: 100)() == 101)
  }

  /// Each listing is as long as the cluster is large, so steps must share listings.
  @Test func upListsDomainsAndVolumesFarLessOftenThanOncePerNode() throws {
    for count in TestSize.isLarge ? [50, 200] : [50] {
      let cluster = SimulatedCluster(
        seed: 1,
        host: HostFacts(
          name: "large", version: "simulation", processors: 1000, freeMemory: .gibibytes(16_000),
          offersKVM: true))
      let wanted = Samples.wanted(Samples.cluster(of: count))
      #expect(try Simulated.up(on: cluster, wanted: wanted).report.status == .success)
      let calls = cluster.state.calls
      #expect(calls["define-domain"] == count)
      let lists = (calls["domains"] ?? 0) + (calls["pool-contents"] ?? 0)
      #expect(lists < 50 + count / 5, "\(calls)")
    }
  }

  @Test func cloudInitDataOfAnAgentInALargeClusterListsNoOtherAgents() throws {
    let wanted = Samples.wanted(Samples.cluster(of: 300))
    let node = wanted.spec.nodes(.agent)[9]
    let text = try CloudInit(wanted.spec, keys: wanted.keys).files(for: node)["user-data"] ?? ""
    let named = wanted.spec.nodes.filter { text.contains("\($0.address) \($0.name).") }
    #expect(named == wanted.spec.nodes.filter { !$0.role.isAgent || $0 == node })
  }
}
