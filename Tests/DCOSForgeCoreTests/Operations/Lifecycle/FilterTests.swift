import ForgeDCOS
import ForgeHealth
import Testing

@testable import ForgeConfiguration
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that the nodes' packet filters follow the cluster file, on the simulation.
@Suite(.limited(.cpu)) struct FilterTests {
  private let master = Samples.name("lxzk01")
  private let agent = Samples.name("lxb001")
  private let newcomer = NodeSpec(
    name: Samples.name("lxb004"), role: .agent, address: Samples.address("10.1.1.16"))

  /// Returns a running cluster whose nodes have no packet filters, and no record of access.
  private func openCluster() throws -> Bench {
    let bench = try Bench.installed()
    bench.cluster.change { world in
      for node in bench.spec.nodes { world.removeFilter(of: node.name) }
    }
    for node in bench.spec.nodes {
      bench.changeDomain("\(node.name)") { $0.metadata?.access = nil }
    }
    return bench
  }

  private func stale(_ bench: Bench) -> String? { bench.cluster.state.staleFilter(of: bench.spec) }

  private func status(_ bench: Bench) throws -> ClusterHealth {
    let (spec, keys) = (bench.spec, bench.wanted.keys)
    return try Simulation.run(on: bench.cluster) { await Simulated.status($0, spec, keys).read() }
      .value
  }

  private func repair(_ bench: Bench) throws -> RunReport? {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) {
      try await Repair(wanted, context: $0.context()).run(delegate: UnattendedDelegate(yes: false))
    }.value
  }

  private func run(_ action: Request.Action, _ bench: Bench, killAt: Int? = nil) throws -> RunReport
  {
    let (wanted, ring) = (bench.wanted, bench.ring)
    return try Simulation.run(on: bench.cluster, killAtChanges: killAt) {
      try await Workflow(Request(action), wanted, context: $0.context(of: wanted.spec))
        .run(delegate: UnattendedDelegate(ring: ring))
    }.value
  }

  @Test func newClusterIsClosedAndPlainlyHealthy() throws {
    let bench = try Bench.installed()
    #expect(stale(bench) == nil)
    #expect(try status(bench).summary == "healthy")
    #expect(try !bench.node("lxcm02").accepts(bench.spec.network.gateway))
  }

  @Test func closingARunningClusterNeedsConsentAndNamesTheEntriesThatKeepItsClients() throws {
    var bench = try openCluster()
    bench.cluster.change {
      for client in ["10.1.1.1 8080 80", "10.1.1.13 5050", "2001:db8::7 443", "2001:db8:0::7 443"] {
        $0.connect(client, to: master)
      }
      $0.connect("10.1.1.1 5051", to: agent)
    }
    #expect(try status(bench).summary == "healthy, with warnings: firewall")
    let plan = try bench.plan()
    #expect(plan.needsConfirmation && !Consent(to: [], and: .allButData).covers(plan.losses))
    #expect(plan.losses.compactMap(\.key.node) == plan.steps.compactMap(\.id.node))
    let entries = plan.losses.filter { $0.key.node == nil }.map { $0.detail.drop { $0 != "{" } }
    #expect(
      entries == [
        "{from: 10.1.1.1, roles: [master], ports: [80, 8080]}, "
          + "{from: 10.1.1.1, roles: [agent], ports: [5051]}",
        #"{from: "2001:db8::7", roles: [master], ports: [443]}"#,
      ])
    let file = "version: 1\nnetwork: {allow: [\(entries.joined(separator: ", "))]}"
    bench.spec.network.allowed = readClusterFile(file).cluster?.network.allowed
    #expect(try bench.plan().losses.allSatisfy { $0.key.node != nil })
    #expect(try bench.up(yes: true).status == .success && stale(bench) == nil)
    #expect(try bench.node("lxb001").boots == 1 && !bench.plan().hasChanges)
  }

  @Test func noCommandButUpClosesANodeThatIsInUse() throws {
    let bench = try openCluster()
    #expect(try repair(bench) == nil)
    #expect(try bench.power(.restart, ["lxb001"]).status == .success)
    bench.cluster.powerOff(agent)
    let start = try bench.power(.start, ["lxb001"])
    #expect(start.status == .success)
    #expect(start.records.contains { $0.outcome.warnings.joined().hasPrefix("open to other") })
    #expect(try bench.wipe(["lxb002"], rejoins: true).status == .success)
    let closed = bench.cluster.state.nodes.filter { $0.filter != nil }.map(\.name.description)
    #expect(closed == ["lxb002"])
  }

  @Test func upClosesAClusterThatWasOffOnlyWithConsent() throws {
    let bench = try openCluster()
    try bench.power(.stop)
    expectError(.refused, "losses that were not agreed to") { try bench.up() }
    #expect(bench.cluster.state.nodes.allSatisfy { $0.filter == nil })
    #expect(try bench.up(yes: true).status == .success && stale(bench) == nil)
  }

  @Test func openNodeOfAClosedClusterIsAFaultThatItsNextBootMends() throws {
    let bench = try Bench.installed()
    bench.cluster.change { $0.removeFilter(of: agent) }
    #expect(try status(bench).faultCode == .accessNotRevoked)
    #expect(try bench.power(.restart, ["lxb001"]).status == .success && stale(bench) == nil)
  }

  @Test(arguments: ["lxcm02", "lxzk01", "lxb001"], [false, true])
  func erasedFilterIsAFaultThatUpAndRepairMendUnasked(name: String, repairs: Bool) throws {
    let bench = try Bench.installed()
    bench.cluster.change {
      $0.eraseFilter(of: Samples.name(name))
      $0.connect("10.1.1.200 8080", to: Samples.name(name))
    }
    let health = try status(bench)
    #expect(health.verdict == .degraded && health.faultCode == .filterUnloaded)
    #expect(try (repairs ? repair(bench) : bench.up())?.status == .success && stale(bench) == nil)
  }

  @Test(arguments: [false, true])
  func removingAnEntryNeedsConsentOnlyIfItCutsAConnection(isConnected: Bool) throws {
    var bench = try Bench.installed()
    bench.spec.network.allowed = [Samples.allowed("192.0.2.0/24")]
    #expect(try status(bench).summary == "healthy, with warnings: firewall")
    #expect(try bench.up().status == .success && status(bench).summary == "healthy")
    if isConnected { bench.cluster.change { $0.connect("192.0.2.9 443", to: master) } }
    bench.spec.network.allowed = nil
    #expect(try bench.plan().needsConfirmation == isConnected)
    #expect(try bench.up(yes: isConnected).status == .success)
    #expect(try status(bench).summary == "healthy")
  }

  @Test(arguments: [nil, "lxzk01", "lxb001"])
  func repairWithAnOutdatedFileDoesNotReadmitARemovedEntry(erasing name: String?) throws {
    var bench = try Bench.installed()
    let filter = PacketFilter(bench.spec)
    bench.spec.network.allowed = [Samples.allowed("192.0.2.0/24")]
    if let name { bench.cluster.change { $0.eraseFilter(of: Samples.name(name)) } }
    #expect(try repair(bench)?.status == name.map { _ in .success })
    #expect(bench.cluster.state.nodes.allSatisfy { $0.filter == filter && !$0.isFilterErased })
  }

  @Test func repairThatOnlyStartsVMsDoesNotReadmitARemovedEntry() throws {
    var bench = try Bench.installed()
    let filter = PacketFilter(bench.spec)
    bench.spec.network.allowed = [Samples.allowed("192.0.2.0/24")]
    bench.cluster.powerOff(agent)
    #expect(try run(.repair(.start), bench).status == .success)
    #expect(try bench.node("lxb001").isUp && bench.node("lxb001").filter == filter)
  }

  @Test func changedAllowListNeedsConsentOnAgentsThatTheRunDoesNotInspect() throws {
    var bench = try Bench.installed()
    bench.spec.network.allowed = [Samples.allowed("192.0.2.0/24", roles: [.agent])]
    try bench.up()
    bench.spec.network.allowed = nil
    let plan = try run(.up(.nodes([agent], until: .health)), bench).plan
    #expect(plan.needsConfirmation)
    #expect(plan.losses.compactMap(\.key.node?.description) == ["lxb002", "lxb003"])
  }

  @Test(arguments: [PowerAction.start, .restart])
  func blankNodeWithoutIpsetCanBeStartedAndRestarted(_ action: PowerAction) throws {
    var bench = try Bench.installed()
    bench.spec.nodes.append(newcomer)
    #expect(try run(.up(.nodes([newcomer.name], until: .machines)), bench).status == .success)
    #expect(try !bench.node("lxb004").isSatisfied("package:ipset"))
    if action == .start { bench.cluster.powerOff(newcomer.name) }
    #expect(try bench.power(action, ["lxb004"]).status == .success)
    #expect(try bench.up().status == .success && stale(bench) == nil)
  }

  @Test func addingANodeNeedsNoConsentForAClientThatIsRefusedAlready() throws {
    var bench = try Bench.installed()
    bench.cluster.change { $0.connect("192.0.2.9 443", to: master) }
    bench.spec.nodes.append(newcomer)
    #expect(try !bench.plan().needsConfirmation)
  }

  @Test func clusterThatAllowsEveryAddressIsNotPlainlyHealthy() throws {
    var bench = try Bench.installed()
    bench.spec.network.allowed = [Samples.allowed("0.0.0.0/0", roles: [.master])]
    try bench.up()
    #expect(try status(bench).risks.map(\.codes) == Array(repeating: [.nodeOpen], count: 3))
  }

  @Test(arguments: [PowerAction.start, .restart])
  func addingOneAgentUpdatesEveryNodeEvenOneThatWasOff(_ action: PowerAction) throws {
    var bench = try Bench.installed()
    bench.cluster.powerOff(agent)
    bench.spec.nodes.append(newcomer)
    #expect(try run(.up(.nodes([newcomer.name], until: .health)), bench).status == .success)
    #expect(try bench.node("lxb002").accepts(newcomer.address))
    #expect(try !bench.node("lxb001").accepts(newcomer.address))
    #expect(try bench.power(action, ["lxb001"]).status == .success && stale(bench) == nil)
  }

  @Test(arguments: TestSize.sample(Array(1...12)))
  func killedAdditionOfOneAgentStillReachesTheAgentsThatItDoesNotName(after changes: Int) throws {
    var bench = try Bench.installed()
    bench.spec.nodes.append(newcomer)
    let action = Request.Action.up(.nodes([newcomer.name], until: .health))
    #expect(throws: Simulation.Failure.self) {
      try run(action, bench, killAt: bench.cluster.state.changes + changes)
    }
    #expect(try run(action, bench).status == .success && stale(bench) == nil)
  }

  @Test func outdatedFilterThatCutsOffANodeIsNamedAsTheCause() throws {
    var bench = try Bench.installed()
    let earlier = PacketFilter(bench.spec)
    bench.spec.nodes.append(newcomer)
    try bench.up()
    bench.cluster.change { world in
      for node in world.nodes where node.name != newcomer.name {
        world.machines[node.disk]?.filter = earlier
      }
    }
    let health = try status(bench)
    #expect(health.verdict == .degraded, "\(health.summary)")
    #expect(health.faultCode == .filterOutdated, "\(health.summary)")
    #expect(try bench.up().status == .success && stale(bench) == nil)
  }

  @Test func retiredAgentIsShutOutByTheSameRunButOnlyOnceItIsOff() throws {
    var bench = try Bench.installed()
    let retired = bench.spec.nodes.removeLast()
    #expect(try bench.plan().steps.map(\.id.kind) == [.network, .retire, .pruneFilters, .health])
    #expect(try bench.up(yes: true).status == .success && stale(bench) == nil)
    bench.spec.nodes.append(retired)
    #expect(try bench.up(yes: true).status == .success && stale(bench) == nil)
  }

  @Test func agentThatIsWipedToANewAddressLosesItsOldOne() throws {
    var bench = try Bench.installed()
    bench.spec.nodes[4].address = newcomer.address
    bench.spec.nodes[4].mac = newcomer.mac
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success && stale(bench) == nil)
  }

  @Test func restoredSnapshotDoesNotReadmitARemovedEntry() throws {
    var bench = try Bench.installed()
    bench.spec.network.allowed = [Samples.allowed("192.0.2.0/24")]
    try bench.up()
    func snapshots(_ body: @escaping @Sendable (Snapshots) async throws -> Void) throws {
      let (spec, keys) = (bench.spec, bench.wanted.keys)
      _ = try Simulation.run(on: bench.cluster) {
        try await body(Snapshots(spec, keys: keys, context: $0.context()))
      }
    }
    try snapshots { try await $0.create("wide") }
    bench.spec.network.allowed = nil
    try bench.up()
    try snapshots { try await $0.restore("wide") }
    #expect(bench.cluster.state.nodes.allSatisfy { $0.filter == PacketFilter(bench.spec) })
  }

  @Test(arguments: [false, true])
  func restoredSnapshotOfOpenNodesLeavesTheNodesAsClosedAsTheyWere(isClosed: Bool) throws {
    let bench = try openCluster()
    let (spec, keys) = (bench.spec, bench.wanted.keys)
    _ = try Simulation.run(on: bench.cluster) {
      let snapshots = Snapshots(spec, keys: keys, context: $0.context())
      try await snapshots.create("open")
      try await snapshots.awaitHealth()
    }
    if isClosed { #expect(try bench.up(yes: true).status == .success) }
    _ = try Simulation.run(on: bench.cluster) {
      try await Snapshots(spec, keys: keys, context: $0.context()).restore("open")
    }
    let closed = bench.cluster.state.nodes.filter { $0.filter != nil }.map(\.name)
    #expect(Set(closed) == Set(isClosed ? spec.nodes.map(\.name) : []))
  }

  @Test func clientsInContainersAndOnAPublicAgentsTaskPortsAreNotCut() {
    let report = FilterReport(
      .absent, isInUse: true,
      clients: "172.17.0.2 8080,9.0.1.5 53,203.0.113.5 80 5051 61001,x 1,10.0.0.1 99999 -1,",
      inner: "172.17.0.0/16,9.0.0.0/8,,/")
    let cut = report.connections(
      refusedBy: PacketFilter(Samples.spec), on: .publicAgent)
    #expect(cut?.map { "\($0.source):\($0.port)" } == ["203.0.113.5:5051", "203.0.113.5:61001"])
  }
}
