import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRehearsal
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that an agent that Mesos has dropped is marked gone by the ID in its VM's metadata.
@Suite(.limited(.cpu)) struct MarkGoneTests {
  private let agent = Samples.name("lxb001")
  private let gone = Locked<[NodeName]>([])

  private func running(_ version: DCOSVersion = DCOSVersion(1, 11, 13)) throws -> Bench {
    var spec = Samples.spec
    spec.dcos.version = version
    spec.nodes.removeAll { ["lxzk02", "lxzk03"].contains($0.name.description) }
    for index in spec.nodes.indices where spec.nodes[index].name == agent {
      spec.nodes[index].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))]
    }
    let bench = try Bench.installed(spec)
    bench.cluster.observe { [gone] event, _ in
      if case .deregistered(let node) = event.kind { gone.withLock { $0.append(node) } }
      return nil
    }
    return bench
  }

  private func record(_ id: String?, _ bench: Bench) throws {
    var metadata = try bench.metadata("lxb001")
    metadata.agentID = id
    let uuid = ClusterIdentity(bench.spec).domainUUID(try #require(bench.spec.node(agent)))
    _ = try Simulation.run(on: bench.cluster) { [metadata] in
      try await $0.hypervisor.setMetadata(metadata, uuid: uuid)
    }
  }

  private func retire(_ bench: Bench) throws -> Bench {
    var bench = bench
    bench.spec.nodes.removeAll { $0.name == agent }
    try #require(try bench.up(yes: true).status == .success)
    return bench
  }

  private func delete(_ name: String, _ bench: Bench) throws {
    let wanted = bench.wanted
    _ = try Simulation.run(on: bench.cluster) {
      try await KeptDisks(wanted.spec, context: $0.context())
        .delete([name], keys: wanted.keys, delegate: UnattendedDelegate())
    }
  }

  @Test func wipeMarksAnUnreachableAgentGone() throws {
    let bench = try running()
    let old = try #require(try bench.metadata("lxb001").agentID)
    bench.cluster.powerOff(agent)
    bench.cluster.plant(.callRefused)
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success)
    #expect(gone.withLock(\.self) == [agent])
    let new = try #require(try bench.metadata("lxb001").agentID)
    #expect(new != old)
  }

  /// The `MARK_AGENT_GONE` call is repeated when an interrupted wipe resumes.
  @Test func wipeOnOldMesosSucceedsWithAWarningIfTheAgentIsAlreadyMarkedGone() throws {
    let bench = try running()
    let id = try #require(try bench.metadata("lxb001").agentID)
    let master = try bench.node("lxzk01")
    bench.cluster.powerOff(agent)
    bench.cluster.change { _ = $0.applyOperatorCall(.markGone(agent: id), through: master) }
    let report = try bench.wipe(["lxb001"])
    #expect(report.status == .success)
    let warnings: [String] = report.records.flatMap(\.outcome.warnings)
    #expect(warnings.contains { $0.contains("MESOS-9545") })
  }

  @Test(arguments: [nil, "outdated-S1"])
  func upWithNoChangesStillRecordsTheMesosAgentIDInVMMetadata(
    _ recorded: String?
  ) throws {
    let bench = try running()
    let id = try #require(try bench.metadata("lxb001").agentID)
    try record(recorded, bench)
    #expect(try !bench.up().plan.hasChanges)
    #expect(try bench.metadata("lxb001").agentID == id)
  }

  @Test(arguments: ["not recorded", "does not know", "a live agent"])
  func wipeWarnsWhenTheAgentIDIsMissingUnknownOrInUse(_ reason: String) throws {
    let bench = try running()
    let live = try #require(try bench.metadata("lxb002").agentID)
    try record(["does not know": "nobody", "a live agent": live][reason], bench)
    bench.cluster.powerOff(agent)
    let report = try bench.wipe(["lxb001"])
    #expect(report.status == .success && gone.withLock(\.isEmpty))
    let warnings: [String] = report.records.flatMap(\.outcome.warnings)
    #expect(warnings.contains { $0.contains(reason) })
  }

  @Test(arguments: ["", "a'/><b", "a\u{1B}[2J", String(repeating: "a", count: 129)])
  func malformedAgentIDInMesossAgentListIsIgnored(_ id: String) {
    let listed = AgentsReport.Agent(
      hostname: "10.1.1.13", id: id, isActive: true, cpus: 1, memory: 1)
    #expect(AgentsReport(agents: [listed], source: "").id(at: Samples.address("10.1.1.13")) == nil)
  }

  @Test(arguments: [DCOSVersion(1, 11, 13), DCOSVersion(2, 0, 6)])
  func removedAgentIsMarkedGoneOnlyWhenItsLastRemainingDiskIsDeleted(_ version: DCOSVersion) throws
  {
    let full = try running(version)
    try record(nil, full)
    let bench = try retire(full)
    let data = bench.volumes.first { $0.hasPrefix("lxb001") && $0.contains(".data-") }
    try delete(try #require(data), bench)
    #expect(gone.withLock(\.isEmpty))
    try delete("lxb001", bench)
    #expect(gone.withLock(\.self) == [agent])
  }

  @Test func wipingTheDisksOfARemovedVMMarksTheAgentGone() throws {
    let bench = try running()
    _ = try retire(bench)
    #expect(try bench.wipe(["lxb001"]).status == .success)
    #expect(gone.withLock(\.self) == [agent])
  }

  @Test func disksOfARemovedVMCanBeDeletedWhileMesosIsDown() throws {
    let bench = try retire(try running())
    bench.cluster.powerOff(Samples.name("lxzk01"))
    try delete("lxb001", bench)
    #expect(gone.withLock(\.isEmpty) && !bench.volumes.contains { $0.hasPrefix("lxb001") })
  }

  @Test(arguments: [11, 13]) func planWarnsOfTheAgentRemovalRateLimitOnDCOS111ButNot113(minor: Int)
    throws
  {
    var bench = try running(DCOSVersion(1, minor, 9))
    bench.spec.nodes.removeAll { ["lxb001", "lxb002"].contains($0.name.description) }
    #expect(try bench.plan().warnings.contains { $0.contains("25 minutes") } == (minor == 11))
  }
}
