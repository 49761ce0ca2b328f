import ForgePorts
import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of a cluster that spans three hypervisors.
@Suite(.limited(.cpu)) struct SeveralHypervisorsTests {
  private func up(_ wanted: WantedCluster, on cluster: SimulatedCluster) async throws -> RunReport {
    try await Workflow(Request(), wanted, context: cluster.context(of: wanted.spec)).run()
  }

  private func hypervisorsByNode(_ cluster: SimulatedCluster) -> [NodeName: String] {
    let records = cluster.state.domains.values.map(\.record)
    let pairs = records.compactMap { record in record.metadata.map { ($0.node, record.hypervisor) }
    }
    return Dictionary(pairs) { first, _ in first }
  }

  @Test func upSpreadsMastersAcrossHypervisorsAndGivesEachAgentAMesosHostAttribute() throws {
    let wanted = Samples.wanted(Samples.spec(on: 3))
    let cluster = SimulatedCluster(seed: 3)
    let report = try Simulation.run(on: cluster) { try await up(wanted, on: $0) }.value
    #expect(report.status == .success)
    let hypervisorsByNode = hypervisorsByNode(cluster)
    #expect(Set(wanted.spec.nodes(.master).compactMap { hypervisorsByNode[$0.name] }).count == 3)
    var attributes: [NodeName: [String]] = [:]
    for case .taskStarted(let node, let task as InstallRequest) in cluster.state.trace.map(\.kind) {
      attributes[node] = task.installation.attributes
    }
    for node in wanted.spec.nodes where node.role != .bootstrap {
      let place = hypervisorsByNode[node.name] ?? "nowhere"
      #expect(attributes[node.name] == (node.role.isAgent ? ["host:\(place)"] : []))
    }
  }

  @Test func wipedAgentMovesOffAHypervisorThatIsClosedToNewVMs() throws {
    var wanted = Samples.wanted(Samples.spec(on: 3))
    let cluster = try SimulatedCluster.installed(wanted.spec)
    let before = hypervisorsByNode(cluster)
    let agent = try #require(wanted.spec.nodes(.agent).first).name
    let index = try #require(
      wanted.spec.hypervisors.firstIndex { $0.name == before[agent] })
    wanted.spec.hypervisors[index].isClosed = true
    wanted.keys.hosts[agent]?.generation = 2
    cluster.recordWipe(of: [agent])
    let report = try Simulation.run(on: cluster) { [wanted] in try await up(wanted, on: $0) }.value
    #expect(report.status == .success)
    let after = hypervisorsByNode(cluster)
    #expect(after[agent] != before[agent])
    for node in wanted.spec.nodes where node.name != agent {
      #expect(after[node.name] == before[node.name])
    }
  }

  @Test func wipeMovesAMasterAndAnAgentAssignedThereToAHypervisorReopenedForNewVMs() throws {
    var wanted = Samples.wanted(Samples.spec(on: 3))
    wanted.spec.hypervisors[1].isClosed = true
    let cluster = try SimulatedCluster.installed(wanted.spec)
    wanted.spec.hypervisors[1].isClosed = false
    wanted.spec.nodes[6].hypervisor = "hv2"
    let wiped = ["lxzk03", "lxb003"].map(Samples.name)
    for name in wiped { wanted.keys.hosts[name]?.generation = 2 }
    cluster.recordWipe(of: wiped)
    let report = try Simulation.run(on: cluster) { [wanted] in try await up(wanted, on: $0) }.value
    #expect(report.status == .success)
    #expect(Set(hypervisorsByNode(cluster).filter { $0.value == "hv2" }.keys) == Set(wiped))
    #expect(cluster.state.domains.values.count == wanted.spec.nodes.count)
  }

  @Test func movingAVMThatNeverBootedLeavesNoVolumesOnItsOldHypervisor() throws {
    var wanted = Samples.wanted(Samples.spec(on: 3))
    let name = wanted.spec.nodes[6].name
    wanted.spec.nodes[6].hypervisor = "hv1"
    let cluster = SimulatedCluster(seed: 4, faults: [.neverBoots(name)])
    _ = try Simulation.run(on: cluster) { [wanted] in try await up(wanted, on: $0) }
    cluster.removeFaults()
    let uuid = ClusterIdentity(wanted.spec).domainUUID(name, generation: 1)
    wanted.spec.nodes[6].hypervisor = "hv2"
    _ = try Simulation.run(on: cluster) { [wanted] in
      try await $0.hypervisors(of: wanted.spec).named("hv1").destroyDomain(uuid: uuid)
      return try await up(wanted, on: $0)
    }
    let pools = cluster.state.pools.values.filter { pool in
      pool.volumes.keys.contains { $0.hasPrefix("\(name)-") }
    }
    #expect(pools.map(\.hypervisor) == ["hv2"])
  }

  @Test func upChangesNothingWhileAHypervisorIsUnreachable() throws {
    let wanted = Samples.wanted(Samples.spec(on: 3))
    let cluster = try SimulatedCluster.installed(wanted.spec)
    let changes = cluster.state.changes
    cluster.plant(.hypervisorSilent("hv2"))
    let health = try Simulation.run(on: cluster) { cluster in
      await expectError(.hypervisor, "cannot connect to libvirt") {
        _ = try await up(wanted, on: cluster)
      }
      let context = cluster.context(of: wanted.spec)
      return await Status(wanted.spec, keys: wanted.keys, context: context).read()
    }.value
    #expect(cluster.state.changes == changes)
    let seen = health.nodes.filter { node in
      node.components.contains { $0.evidence.contains("hypervisor hv2") }
    }
    #expect(
      Set(seen.map(\.node)) == Set(hypervisorsByNode(cluster).filter { $0.value == "hv2" }.keys))
    #expect(!seen.isEmpty && !health.isHealthy)
    cluster.remove(.hypervisorSilent("hv2"))
    let report = try Simulation.run(on: cluster) { try await up(wanted, on: $0) }.value
    #expect(report.status == .success)
    #expect(cluster.state.changes == changes)
  }

  @Test func statusSaysIfTheClusterSurvivesAHostFailureOrElseNamesTheUnreachableHypervisors() throws
  {
    let wanted = Samples.wanted(Samples.spec(on: 3))
    let cluster = try SimulatedCluster.installed(wanted.spec)
    func status() throws -> String {
      let health = try Simulation.run(on: cluster) {
        await Status(wanted.spec, keys: wanted.keys, context: $0.context(of: wanted.spec)).read()
      }.value
      return StatusText(wanted.spec, health).lines.joined(separator: "\n")
    }
    #expect(try status().contains("the quorum holds; its agents fit on the other hosts."))
    cluster.plant(.hypervisorSilent("hv2"), .hypervisorSilent("hv3"))
    let text = try status()
    #expect(text.contains("hypervisor hv2") && text.contains("hypervisor hv3"))
    #expect(!text.contains("If one host fails"))
  }

  @Test func installationSetsTheFaultDomainRegionAndUpRefusesToRemoveItLater() throws {
    var wanted = Samples.wanted(Samples.spec(on: 3))
    wanted.spec.dcos.region = "dc1"
    let cluster = SimulatedCluster(seed: 7)
    _ = try Simulation.run(on: cluster) { [wanted] in try await up(wanted, on: $0) }
    var zones: [NodeName: String] = [:]
    for case .taskStarted(let node, let task as InstallRequest) in cluster.state.trace.map(\.kind)
    where task.installation.region == "dc1" {
      zones[node] = task.installation.zone
    }
    #expect(zones == hypervisorsByNode(cluster).filter { $0.key != wanted.spec.bootstrap?.name })
    wanted.spec.dcos.region = nil
    let refusal = #expect(throws: ForgeError.self) {
      try Simulation.run(on: cluster) { [wanted] in try await up(wanted, on: $0) }
    }
    #expect(refusal?.observed.hasPrefix("region: dc1 → nothing needs a new cluster") == true)
  }

  @Test(arguments: ["hv1", "hv2", "hv3"]) func runStopsWhenItLosesTheClusterLockOnAnyHypervisor(
    on lost: String
  ) throws {
    let wanted = Samples.wanted(Samples.spec(on: 3))
    let cluster = SimulatedCluster(seed: 8)
    let holder = LockHolder(user: "bob", host: "lap", pid: 1, command: "up", since: 0)
    let error = #expect(throws: ForgeError.self) {
      try Simulation.run(on: cluster) { cluster in
        let hypervisors = cluster.hypervisors(of: wanted.spec)
        let leases = try hypervisors.names.map { name in
          ClusterLease(
            wanted.spec.name, uuid: name, holder: holder, origin: "here",
            on: try hypervisors.named(name), clock: cluster.clock
          ) { _ in }
        }
        try await ClusterLease.hold(leases, until: cluster.clock.now) {
          cluster.change { $0.removeLease(uuid: lost) }
          _ = try await up(wanted, on: cluster)
        }
      }
    }
    #expect(error?.category == .locked)
    // The run must stop before another run could take over the lease.
    #expect(cluster.state.now.sinceStart < ClusterLease.overdueThreshold + .seconds(5))
    #expect(cluster.state.leases.isEmpty)
  }
}
