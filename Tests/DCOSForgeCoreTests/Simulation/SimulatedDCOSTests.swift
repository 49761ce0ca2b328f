import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests that drive the simulated DC/OS with node tasks, without a workflow. Node n1 is the
/// bootstrap node, n2 to n4 are masters, and n5 is an agent.
@Suite(.limited(.cpu)) struct SimulatedDCOSTests {
  @Test func mastersFormAnEnsembleAndTheAgentRegisters() throws {
    for seed: UInt64 in 1...10 {
      let cluster = SimulatedCluster(seed: seed)
      _ = try Simulation.run(on: cluster) { cluster in
        try await SmallDCOS.up(cluster)
        #expect(try await SmallDCOS.wait(cluster) { $0.ensemble.isComplete })
        try await SmallDCOS.prepare(5, cluster)
        try await SmallDCOS.install(5, cluster)
        #expect(try await SmallDCOS.wait(cluster) { !$0.ensemble.registered.isEmpty })
        #expect(
          try await SmallDCOS.wait(cluster) { world in
            world.nodes.filter { $0.installedRole != nil }.allSatisfy(\.isSettled)
          })
      }
      let world = cluster.state
      #expect(world.ensemble.serving.map(\.description) == ["10.1.1.2", "10.1.1.3", "10.1.1.4"])
      #expect(world.ensemble.registered.map(\.description) == ["10.1.1.5"])
    }
  }

  @Test func withTwoOfThreeMastersInstalledBothServeButTheEnsembleStaysIncomplete() throws {
    let cluster = SimulatedCluster(seed: 5)
    _ = try Simulation.run(on: cluster) { cluster in
      try await SmallDCOS.up(cluster, masters: 2...3)
      #expect(try await SmallDCOS.wait(cluster) { $0.ensemble.serving.count == 2 })
      #expect(!(try await SmallDCOS.wait(cluster) { $0.ensemble.isComplete }))
    }
    #expect(cluster.state.ensemble.mesosLeader == nil)
  }

  @Test func ensembleIsIncompleteUntilAMastersPortsAreUnblocked() throws {
    let blocked = Fault.portsBlocked(SmallWorld.node(3).name)
    let cluster = SimulatedCluster(seed: 5, faults: [blocked])
    _ = try Simulation.run(on: cluster) { cluster in
      try await SmallDCOS.up(cluster)
      #expect(!(try await SmallDCOS.wait(cluster) { $0.ensemble.isComplete }))
      cluster.remove(blocked)
      #expect(try await SmallDCOS.wait(cluster) { $0.ensemble.isComplete })
    }
  }

  @Test func newLeaderIsElectedAfterTheLeaderPowersOff() throws {
    let cluster = SimulatedCluster(seed: 6)
    _ = try Simulation.run(on: cluster) { cluster in
      try await SmallDCOS.up(cluster)
      #expect(try await SmallDCOS.wait(cluster) { $0.ensemble.mesosLeader != nil })
      let world = cluster.state
      let leader = try #require(world.ensemble.leader)
      let node = try #require(world.nodes.first { $0.address == leader })
      cluster.powerOff(node.name)
      #expect(cluster.state.ensemble.leader == nil)
      #expect(try await SmallDCOS.wait(cluster) { $0.ensemble.serving.count == 2 })
      #expect(cluster.state.ensemble.leader != leader)
      // All three masters initialized Mesos's replicated log, so the remaining two can keep using
      // it.
      #expect(
        try await SmallDCOS.wait(cluster) { world in
          world.ensemble.mesosLeader.map(world.ensemble.serving.contains) == true
        })
    }
  }

  @Test func droppedConnectionDoesNotInterruptOrRestartTheInstallation() throws {
    let cluster = SimulatedCluster(seed: 7)
    _ = try Simulation.run(on: cluster) { cluster in
      try await SmallWorld.up(cluster, count: 5)
      try await SmallDCOS.bootstrap(cluster)
      try await SmallDCOS.prepare(2, cluster)
      let count = try #require(cluster.state.node(SmallWorld.node(2).name)).commandCount
      cluster.plant(.connectionDropped(SmallWorld.node(2).name, atCommand: count + 1))
      try await SmallDCOS.install(2, cluster)
    }
    let begun = cluster.state.trace.count { event in
      if case .dcos(_, .installing) = event.kind { true } else { false }
    }
    #expect(begun == 1)
    #expect(cluster.state.node(SmallWorld.node(2).name)?.dcos == .installed(.master))
  }

  @Test func repeatingTheInstallTasksChangesNothing() throws {
    let cluster = SimulatedCluster(seed: 8)
    let changes = try Simulation.run(on: cluster) { cluster in
      try await SmallDCOS.up(cluster)
      let changes = cluster.state.changes
      try await SmallDCOS.bootstrap(cluster)
      for number in 2...4 {
        try await SmallDCOS.prepare(number, cluster)
        try await SmallDCOS.install(number, cluster)
      }
      return changes
    }
    #expect(cluster.state.changes == changes.value)
  }
}
