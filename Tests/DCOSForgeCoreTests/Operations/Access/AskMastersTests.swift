import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of queries to the masters of a simulated cluster.
@Suite(.limited(.cpu)) struct AskMastersTests {
  private static func masters(_ cluster: SimulatedCluster) -> MasterQueries {
    MasterQueries(
      Samples.spec, keys: Samples.wanted().keys, context: cluster.context())
  }

  /// Runs `body` on a cluster that `after` has changed. Unless `up`, its VMs lack DC/OS.
  private func ask<Answer: Sendable>(
    up: Bool = true, _ after: (SimulatedCluster) -> Void = { _ in },
    _ body: @escaping @Sendable (MasterQueries) async throws -> Answer
  ) throws -> (answer: Answer, took: Duration) {
    let cluster = try SimulatedCluster.installed(until: up ? .health : .machines)
    after(cluster)
    let outcome = try Simulation.run(on: cluster) { cluster in
      try await body(Self.masters(cluster))
    }
    return (outcome.value, outcome.elapsed)
  }

  @Test func mastersOfAHealthyClusterAnswerQueriesForNodesServicesAndMarathonInfo() throws {
    let nodes = try ask { try await $0.nodes() }.answer
    #expect(nodes.members.count { $0.kind == .agent } == 3)
    #expect(nodes.members.count { $0.kind == .leader && $0.id != nil } == 1)
    #expect(NodeListingResult(Samples.spec, nodes).notes.isEmpty)
    #expect(
      try ask { try await $0.services() }.answer.services.map(\.name) == ["marathon", "metronome"])
    let marathon = try ask { try await $0.marathon() }.answer
    #expect(marathon.content.members.contains { $0.name == "leader" })
  }

  @Test(arguments: 0...3)
  func metronomeJobsAreReportedAsUnavailableOnlyIfMetronomeFailsOnEveryMaster(_ count: Int)
    throws
  {
    let masters = Samples.spec.nodes(.master)
    let outcome = try ask({ cluster in
      for node in masters.prefix(count) { cluster.plant(.componentFails(node.name, .jobs)) }
    }) { try await $0.definitions() }
    let expected: [Definition.Kind: String] = count == 3 ? [.job: "connection refused"] : [:]
    #expect(outcome.answer.failures == expected)
    #expect(outcome.answer.all.map(\.id) == ["/web"])
  }

  @Test(arguments: [2, 3])
  func appsAreUnavailableOnlyIfMarathonFailsOnEveryMasterAndServicesStay(_ count: Int) throws {
    let outcome = try ask({ cluster in
      cluster.change { $0.marathon.replicated["web"] = SimulatedApp(instances: 0) }
      for node in Samples.spec.nodes(.master).prefix(count) {
        cluster.plant(.componentFails(node.name, .marathon))
      }
    }) { (services: try await $0.services(), apps: try? await $0.workloads(via: "")) }
    let (services, apps) = outcome.answer
    let record = ServiceListingResult(Samples.spec, services, workloads: apps).record
    #expect(record.apps?.map(\.id) == (count == 3 ? nil : ["/web"]))
    #expect(record.agents.map(\.node) == ["lxb001", "lxb002", "lxb003"])
  }

  @Test func poweredOffFollowerDoesNotDelayAQueryToTheMasters() throws {
    let cluster = try SimulatedCluster.installed()
    let leaders = [cluster.state.ensemble.leader, cluster.state.ensemble.mesosLeader]
    let follower = try #require(
      Samples.spec.nodes(.master).first { !leaders.contains($0.address) })
    cluster.powerOff(follower.name)
    let outcome = try Simulation.run(on: cluster) { cluster in
      try await Self.masters(cluster).nodes()
    }
    #expect(outcome.value.members.count == 6)
    #expect(outcome.elapsed < .seconds(10), "\(outcome.elapsed)")
  }

  @Test func errorListsEachMastersFailureWhenAllQueriesFail() throws {
    let error = #expect(throws: ForgeError.self) { try ask(up: false) { try await $0.nodes() } }
    #expect(error?.category == .step)
    for name in ["lxzk01", "lxzk02", "lxzk03"] {
      #expect(
        error?.observed.contains("\(name): query to the Mesos master failed: connection refused")
          == true)
    }
    let off = #expect(throws: ForgeError.self) {
      try ask({ cluster in
        for node in Samples.spec.nodes(.master) { cluster.powerOff(node.name) }
      }) { try await $0.services() }
    }
    #expect(off?.category == .unreachable)
  }
}
