import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `up --node`, which works only on the masters, the bootstrap node and the named nodes.
@Suite(.limited(.cpu)) struct UpOfNodesTests {
  private static let new = Samples.name("a10")
  /// A cluster that lists the new agent last. The sample SSH keys are assigned in node order, so
  /// the other nodes have the same keys with and without it.
  private static let spec: ClusterSpec = {
    var spec = Samples.cluster(masters: 3, agents: 10, publicAgents: 1)
    spec.nodes = spec.nodes.filter { $0.name != new } + spec.nodes.filter { $0.name == new }
    return spec
  }()
  private static let extent = RunExtent.nodes([new], until: .health)

  /// Returns a healthy cluster that does not have the agent ``new`` yet.
  private func cluster() throws -> SimulatedCluster {
    var spec = Self.spec
    spec.nodes.removeAll { $0.name == Self.new }
    return try .installed(spec)
  }

  private func up(
    _ extent: RunExtent = extent, on cluster: SimulatedCluster,
    _ wanted: WantedCluster = Samples.wanted(spec)
  ) throws -> RunReport {
    try Simulation.run(on: cluster) { cluster in
      try await Workflow(Request(.up(extent)), wanted, context: cluster.context()).run()
    }.value
  }

  @Test func upOfOneAgentOnlyUpdatesTheFiltersOfTheOtherAgents() throws {
    let cluster = try cluster()
    let before = cluster.state.trace.count
    // The run does not check the other agents, so one of them may be down.
    cluster.powerOff(Samples.name("a3"))
    let report = try up(on: cluster)
    #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
    var connections: [NodeName: Int] = [:]
    for case .connected(let node) in cluster.state.trace[before...].map(\.kind) {
      connections[node, default: 0] += 1
    }
    let asked = Set(["boot", "m1", "m2", "m3", "a10"].map(Samples.name))
    #expect(asked.isSuperset(of: report.plan.steps.compactMap(\.id.node)))
    #expect(connections.count == Self.spec.nodes.count - 1)
    #expect(connections.values.allSatisfy { $0 == 1 }, "\(connections)")
    #expect(report.records.contains { $0.step.id == StepID(.join, Self.new) })
    #expect(cluster.state.node(Samples.name("a3"))?.isUp == false)
    let lines = RunSummary(Self.spec, report).lines
    #expect(lines.contains { $0.hasPrefix("a10") } && !lines.contains { $0.hasPrefix("a3") })
    // A run over the whole cluster does find the powered-off agent.
    #expect(try up(.cluster(until: .health), on: cluster).plan.hasChanges)
  }

  @Test func upOfOneAgentFailsIfThatAgentOrAMasterIsUnhealthy() throws {
    for ill in [Self.new, Samples.name("m2")] {
      let cluster = try cluster()
      cluster.plant(.componentFails(ill, ill == Self.new ? .mesosAgent : .mesosMaster))
      let report = try up(on: cluster)
      #expect(report.status == .timeout)
      #expect(report.records.contains { $0.failure?.subject == ill.description })
    }
  }

  /// The nodes that are not selected would keep the old configuration.
  @Test func upOfOneAgentRefusesAClusterWideConfigurationChange() throws {
    let cluster = try cluster()
    let before = cluster.state.changes
    let wanted = Samples.wanted(Self.spec).adding("resolvers: [1.1.1.1]")
    let error = #expect(throws: ForgeError.self) { try up(on: cluster, wanted) }
    #expect(error?.category == .refused)
    #expect(error?.advice.contains("without --node") == true)
    #expect(cluster.state.changes == before)
  }

  @Test func planReportsHowManyAgentsWereNotChecked() throws {
    let cluster = try cluster()
    _ = try up(on: cluster)
    let plan = try Simulation.run(on: cluster) { cluster in
      try await Workflow(
        Request(.up(Self.extent)), Samples.wanted(Self.spec), context: cluster.context()
      ).plan()
    }.value
    #expect(!plan.hasChanges)
    #expect(
      PlanResult(Self.spec, plan).summary
        == "No changes on the checked nodes. 10 agents not checked.")
  }
}
