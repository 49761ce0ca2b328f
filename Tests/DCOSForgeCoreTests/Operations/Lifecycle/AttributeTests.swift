import ForgeDCOS
import ForgeSupport
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of how `up` applies changed Mesos agent attributes.
@Suite(.limited(.cpu)) struct AttributeTests {
  private let first = Samples.name("lxb001")

  private func bench(_ version: String = "2.2.1", spec: ClusterSpec = Samples.spec) throws -> Bench
  {
    var spec = spec
    spec.dcos.version = Samples.must(DCOSVersion(version))
    for index in 4...6 { spec.nodes[index].attributes = ["rack:r1"] }
    return try .installed(spec)
  }

  private func reasons(_ bench: Bench) throws -> [String] {
    try bench.plan().steps.filter { $0.id.kind == .attributes }.map(\.reason)
  }

  private func registered(_ bench: Bench, _ name: String = "lxb001") throws -> String? {
    try bench.node(name).attributes.checkpoint?.info.configured
  }

  private func converges(_ bench: Bench) throws -> Bool {
    try bench.up().status == .success && !bench.plan().hasChanges
  }

  /// Removes the record of the applied attributes, which nodes from dcosforge 0.1.0 lack.
  private func removeRecords(_ bench: Bench) {
    bench.cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.attributes.files.applied = nil }
    }
  }

  @Test(arguments: ["1.11.13", "2.2.1"])
  func changingOrRemovingAnAttributeEndsTasksButAddingOneDoesNot(version: String) throws {
    var spec = Samples.spec
    spec.nodes[6].role = .publicAgent
    var bench = try bench(version, spec: spec)
    bench.spec.nodes[4].attributes = ["rack:r2"]
    bench.spec.nodes[5].attributes = ["rack:r1", "gpu:yes"]
    bench.spec.nodes[6].attributes = []
    #expect(
      try reasons(bench) == [
        "rack: r1 → r2; ends its tasks, new agent ID",
        "gpu: (none) → yes; restarts the Mesos agent, tasks keep running",
        "rack: r1 → (none); ends its tasks, new agent ID",
      ])
    let tasks = try bench.plan().losses.filter { $0.key.object == .tasks }.map(\.detail)
    #expect(
      tasks.map { $0.prefix { $0 != ";" } } == [
        "1 task: task-0-of-lxb001", "1 task: task-0-of-lxb003",
      ])
    #expect(try converges(bench))
    let agents = ["lxb001", "lxb002", "lxb003"]
    let found = try agents.map { try registered(bench, $0) }
    #expect(found == ["rack:r2", "gpu:yes;rack:r1", "public_ip:true"])
    #expect(try agents.map { try bench.node($0).agentNumber } == [1, 0, 1])
  }

  @Test(arguments: TestSize.sample(["rack:r1", "rack:r2"]))
  func upFinishesOrRevertsAnAttributeChangeAfterBeingKilled(then attribute: String) throws {
    var whole = try bench()
    removeRecords(whole)
    let world = whole.cluster.state
    whole.spec.nodes[4].attributes = ["rack:r2"]
    try whole.up()
    for change in TestSize.every(3, of: 1...(whole.cluster.state.changes - world.changes)) {
      let cluster = SimulatedCluster(beginningWith: world, seed: UInt64(change), faults: .none)
      var bench = Bench(cluster, spec: whole.spec)
      #expect(throws: Simulation.Failure.self) {
        try Simulated.up(on: cluster, wanted: bench.wanted, killAtChanges: world.changes + change)
      }
      if change % 2 == 1 { cluster.powerOff(first) }
      bench.spec.nodes[4].attributes = [attribute]
      #expect(try converges(bench), "change \(change)")
      #expect(try registered(bench) == attribute, "change \(change)")
      #expect(cluster.state.ensemble.drained.isEmpty, "change \(change)")
    }
  }

  @Test(arguments: [true, false]) func upPreservesManuallySetAttributes(hasRecord: Bool) throws {
    var bench = try bench()
    if !hasRecord { removeRecords(bench) }
    bench.cluster.setAttribute("rack", to: "mine", on: first)
    bench.cluster.setAttribute("own", to: "1", on: first)
    #expect(try !bench.plan().hasChanges)
    #expect(try bench.plan().warnings.contains { $0.contains("lxb001 (rack: mine → r1)") })
    bench.spec.nodes[4].attributes.append("gpu:yes")
    #expect(try converges(bench))
    #expect(try registered(bench) == "gpu:yes;own:1;rack:mine")
    #expect(try bench.node("lxb001").taskNumber == 0)
  }

  @Test func equivalentSpellingsOfAnAttributeValueAreNotReportedAsAChange() {
    var record = AttributeRecord()
    var node = Samples.spec.nodes[4]
    record.configured = "host:a;rack:01;row:2;vlan:[1-2,5-6]"
    node.attributes = ["host:a", "rack:1", "row:3", "vlan:[1-2, 5-6]"]
    #expect(AttributeUpdate(record, of: node, vm: nil, in: Samples.spec).drift == ["row: 2 → 3"])
  }

  @Test func operatorProvidedAgentIsUpdatedOnlyIfDcosforgeRecordedItsEarlierAttributes() throws {
    var spec = Samples.spec
    spec.network.mode = .bridge
    let key = try #require(Samples.wanted().keys.hosts[first]).key.publicBytes
    spec.nodes[4].existing = ExistingMachine(hostKey: key)
    var bench = try bench(spec: spec)
    bench.spec.nodes[4].attributes = ["rack:r2"]
    #expect(try converges(bench))
    #expect(try registered(bench) == "host:lxb001;rack:r2")
    removeRecords(bench)
    bench.spec.nodes[4].attributes = ["rack:r3"]
    #expect(try reasons(bench).isEmpty)
    let disk = try bench.node("lxb001").disk
    bench.cluster.change { $0.machines[disk]?.attributes.files.applied = "" }
    #expect(try reasons(bench) == ["rack: r2 → r3; ends its tasks, new agent ID"])
  }

  @Test(arguments: [true, false]) func upChangesAttributesOfAPoweredOffOrUndefinedAgent(
    isDefined: Bool
  ) throws {
    var bench = try bench()
    removeRecords(bench)
    if isDefined {
      bench.cluster.powerOff(first)
    } else {
      _ = bench.cluster.applyAccident(.undefined(first))
    }
    bench.spec.nodes[4].attributes = ["rack:r2"]
    bench.spec.nodes[4].size.vcpus = 4
    #expect(try reasons(bench) == ["rack: r1 → r2; ends its tasks, new agent ID"])
    #expect(try converges(bench))
    #expect(try registered(bench) == "rack:r2")
  }

  @Test(arguments: [true, false]) func upUpdatesHostAttributeAndZoneAfterAVMMigrates(
    hasRecord: Bool
  ) throws {
    var spec = Samples.spec(on: 3)
    spec.dcos.region = "dc1"
    let bench = try bench(spec: spec)
    let node = try bench.node("lxb001")
    let here = node.attributes.files.zone
    let old = try #require(spec.hypervisors.map(\.name).first { $0 != here })
    bench.cluster.change {
      $0.machines[node.disk]?.attributes.files.zone = old
      $0.machines[node.disk]?.attributes.files.applied = hasRecord ? "rack:r1;host:\(old)" : nil
    }
    bench.cluster.setAttribute("host", to: old, on: first)
    let move = "\(old) → \(here)"
    #expect(try reasons(bench) == ["host: \(move), @zone: \(move); ends its tasks, new agent ID"])
    #expect(try converges(bench))
    #expect(try registered(bench) == "host:\(here);rack:r1")
    #expect(try bench.node("lxb001").attributes.running.zone == here)
  }

  /// The test uses a version before DC/OS 2.0, which cannot drain agents. In later versions, the
  /// drain would already detect that the leader does not list the agent.
  @Test(arguments: [nil, "rack"]) func upFailsInsteadOfAssigningANewIDToAnAgentThatMesosMarkedGone(
    pending: String?
  ) throws {
    var bench = try bench("1.11.13")
    let agent = try bench.node("lxb001")
    bench.cluster.change {
      $0.machines[agent.disk]?.isGone = true
      $0.machines[agent.disk]?.attributes.files.pending = pending
      $0.ensemble.registered.removeAll { $0 == agent.address }
    }
    bench.spec.nodes[4].attributes = ["rack:r2"]
    #expect(try bench.up().status != .success)
    #expect(try bench.node("lxb001").hasRegistered)
    #expect(try bench.node("lxb001").attributes.files.configured == "rack:r1")
  }

  @Test func upStopsAtAnAgentThatFailsToReregisterAndARerunRestartsNoOtherAgent() throws {
    var bench = try bench()
    bench.cluster.change { $0.faults.append(.neverRegisters(Samples.name("lxb002"))) }
    for changed in [5...6, 4...6] {
      for index in changed { bench.spec.nodes[index].attributes = ["rack:r2"] }
      #expect(try bench.up().status != .success)
      #expect(
        try ["lxb001", "lxb002", "lxb003"].map { try bench.node($0).taskNumber } == [0, 1, 0])
    }
  }

  @Test(arguments: [["lxzk01", "lxzk02"], ["lxb001"]])
  func upChangesNoAttributesIfMesosLacksAQuorumOrTheAgentHasFailed(failing: [String]) throws {
    var bench = try bench("1.11.13")
    // Let time pass, because a run would wait for masters that have only just started.
    try bench.idle(seconds: 300)
    for name in failing.map(Samples.name) {
      let fault = Fault.componentFails(name, name == first ? .mesosAgent : .mesosMaster)
      bench.cluster.change { $0.faults.append(fault) }
    }
    let before = try bench.node("lxb001").attributes.files
    bench.spec.nodes[4].attributes = ["rack:r2"]
    let error = #expect(throws: ForgeError.self) { try bench.up().check() }
    #expect(error?.category == (failing.count > 1 ? .refused : .timeout))
    #expect(try bench.node("lxb001").attributes.files == before)
  }

  @Test func upRevertsAnAttributeChangeThatBrokeTheAgent() throws {
    let bench = try bench()
    let disk = try bench.node("lxb001").disk
    bench.cluster.change {
      $0.setAttributes(.init(.begin, "rack", role: .agent), on: disk)
      $0.setAttributes(.init(.extend, "rack:r2", role: .agent), on: disk)
    }
    #expect(try converges(bench))
    #expect(try bench.node("lxb001").attributes.files.configured == "rack:r1")
  }

  @Test func agentWhoseAttributesConflictWithItsCheckpointDoesNotRegisterAndUpFails() throws {
    let bench = try bench()
    let disk = try bench.node("lxb001").disk
    bench.cluster.change { $0.setAttributes(.init(.extend, "rack:r2", role: .agent), on: disk) }
    #expect(try bench.up().status != .success)
    #expect(try registered(bench) == "rack:r1")
  }
}
