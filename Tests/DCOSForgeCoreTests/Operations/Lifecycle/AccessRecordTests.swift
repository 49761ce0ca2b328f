import ForgeDCOS
import ForgeEvents
import ForgeHealth
import ForgeLibvirtXML
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that only `up` takes keys and addresses from the cluster file, and that every boot gets
/// them.
@Suite(.limited(.cpu)) struct AccessRecordTests {
  private static let leaver = Samples.publicLine(201) + "@leaver"
  private static let newcomer = Samples.publicLine(202) + "@newcomer"
  private static let (removed, added) = (Samples.allowed("192.0.2.7"), Samples.allowed("192.0.2.8"))
  private static let resolver = Samples.address("9.9.9.9")
  private static let monday = {
    var spec = Samples.cluster(masters: 1, agents: 2, publicAgents: 0)
    spec.ssh.authorizedKeys = [leaver]
    spec.network.allowed = [removed]
    return spec
  }()
  private static let tuesday = {
    var spec = monday
    spec.ssh.authorizedKeys = [newcomer]
    spec.network.allowed = [added]
    spec.network.resolvers = [resolver]
    return spec
  }()

  private let agent = Samples.name("a1")
  private var bench: Bench

  init() throws { bench = try Bench.installed(Self.monday) }

  @discardableResult
  private func run(_ request: Request, yes: Bool = true, stopping step: StepKind? = nil) throws
    -> RunReport
  {
    let (wanted, ring) = (bench.wanted, bench.ring)
    return try Simulation.run(on: bench.cluster) { cluster in
      let stop = StopSignal()
      let context = ForgeContext(
        hypervisors: cluster.hypervisors(of: wanted.spec), shell: cluster.shell,
        clock: cluster.clock, buildSeed: SimulatedCluster.buildSeed,
        sink: { if case .stepFinished(let id, _) = $0.kind, id.kind == step { stop.raise() } },
        stop: stop)
      return try await Workflow(request, wanted, context: context)
        .run(delegate: UnattendedDelegate(yes: yes, ring: ring))
    }.value
  }

  private func snapshots(_ body: @escaping @Sendable (Snapshots) async throws -> Void) throws {
    let (spec, keys) = (bench.spec, bench.wanted.keys)
    _ = try Simulation.run(on: bench.cluster) {
      try await body(Snapshots(spec, keys: keys, context: $0.context()))
    }
  }

  private func status() throws -> ClusterHealth {
    let (spec, keys) = (bench.spec, bench.wanted.keys)
    return try Simulation.run(on: bench.cluster) { await Simulated.status($0, spec, keys).read() }
      .value
  }

  /// Returns which of the two keys and the two addresses the node admits.
  private func admitted(by node: SimulatedNode) -> [String] {
    let keys = [Self.leaver, Self.newcomer].filter(node.keys.file.contains)
    let entries = [Self.removed, Self.added].filter {
      node.filter?.access.allowed.contains($0) == true
    }
    return keys.map { String($0.drop { $0 != "@" }) } + entries.map(\.text)
  }

  private func expectAll(admit expected: [String], _ location: SourceLocation = #_sourceLocation) {
    for node in bench.cluster.state.nodes where node.isUp {
      #expect(admitted(by: node) == expected, "\(node.name)", sourceLocation: location)
    }
  }

  /// Applies Tuesday's file while the agent is drained and off, and returns to Monday's.
  private mutating func changeWithoutTheAgent() throws {
    try run(Request(.drain([agent], reason: nil)))
    try bench.power(.stop, ["a1"])
    bench.spec = Self.tuesday
    #expect(try bench.up().status == .success)
    bench.spec = Self.monday
  }

  private func bootAgentWithoutDCOSForge() throws {
    let uuid = try #require(bench.cluster.state.domains.named("\(bench.spec.name)-a1")).record.uuid
    try bench.cluster.change { try $0.startDomain(uuid: uuid) }
    try bench.idle(seconds: 300)
  }

  private mutating func forgetRecord() {
    for node in bench.spec.nodes {
      bench.changeDomain("\(node.name)") { $0.metadata?.access = nil }
    }
  }

  @Test(
    arguments: TestSize.only(
      ["interrupted start", "failing restart", "undo", "restore"],
      of: [
        "start", "interrupted start", "restart", "failing restart", "undo", "wipe", "reimage",
        "create", "restore",
      ]))
  mutating func nodeThatMissedAChangeGetsTheRecordFromACommandWithAnOutdatedFile(command: String)
    throws
  {
    if command == "restore" { try snapshots { try await $0.create("one") } }
    try changeWithoutTheAgent()
    let start = Request(.power(.start, [agent]), named: [agent])
    switch command {
    case "start": try run(start)
    case "interrupted start": #expect(try run(start, stopping: .start).status == .interrupted)
    case "restart": try run(Request(.power(.restart, [agent]), named: [agent]))
    case "failing restart":
      let patch = Patch(run: "fail on a1")
      let request = Request(.power(.restart, [agent]), patch: patch, named: [agent])
      #expect(try run(request).status != .success)
    case "undo":
      try bootAgentWithoutDCOSForge()
      try run(Request(.undoDrain([agent])))
    case "wipe": _ = try bench.wipe(["a1"], rejoins: true)
    case "reimage": try run(Request(.systemDiskWipe([agent])))
    case "create": try snapshots { try await $0.create("two") }
    default: try snapshots { try await $0.restore("one") }
    }
    #expect(try bench.node("a1").isUp)
    expectAll(admit: ["@newcomer", "192.0.2.8"])
    guard !["wipe", "reimage"].contains(command) else { return }
    #expect(try bench.node("a1").resolvers.servers == [Self.resolver])
  }

  @Test mutating func drainedAgentThatReturnsByItselfDegradesTheClusterUntilRepair() throws {
    try changeWithoutTheAgent()
    try bootAgentWithoutDCOSForge()
    let health = try status()
    #expect(health.verdict == .degraded && health.faultCode == .accessNotRevoked)
    #expect(health.summary.contains("leaver") && health.summary.contains("192.0.2.7"))
    let wanted = bench.wanted
    _ = try Simulation.run(on: bench.cluster) {
      try await Repair(wanted, context: $0.context()).run(delegate: UnattendedDelegate(yes: false))
    }
    expectAll(admit: ["@newcomer", "192.0.2.8"])
    #expect(try status().verdict == .healthy)
  }

  @Test mutating func upNamesEachChangeAndReadmitsOnlyWithConsent() throws {
    bench.spec = Self.tuesday
    let reason = try bench.plan().steps.first { $0.id.kind == .recordAccess }?.reason ?? ""
    #expect(
      reason.wholeMatch(
        of: /revoke .*leaver; add .*newcomer; remove 192.0.2.7; admit 192.0.2.8; .*9.9.9.9/)
        != nil)
    try bench.up()
    bench.spec.ssh.authorizedKeys.append(Self.leaver)
    bench.spec.network.allowed?.append(Self.removed)
    #expect(try bench.plan().losses.map(\.key.kind) == [.readmit, .readmit])
    #expect(try bench.plan().needsConfirmation)
    #expect(try bench.up(yes: true).status == .success && !bench.plan().hasChanges)
    try bench.power(.start)
    expectAll(admit: ["@leaver", "@newcomer", "192.0.2.7", "192.0.2.8"])
    let metadata = try bench.metadata("a1")
    #expect(DomainXML.metadata(in: DomainXML.metadataXML(metadata)) == metadata)
  }

  @Test(arguments: [false, true])
  mutating func refusedUpRevokesAndAddsNothing(cutsAConnection: Bool) throws {
    if cutsAConnection { bench.cluster.change { $0.connect("192.0.2.7 5051", to: agent) } }
    bench.spec = Self.tuesday
    bench.spec.nodes[1].size.disk = .gibibytes(20)
    let refusal = #expect(throws: ForgeError.self) { try bench.up() }
    #expect(refusal?.category == .refused && refusal?.observed.contains("are revoked") == true)
    expectAll(admit: cutsAConnection ? ["192.0.2.7"] : [])
    bench.spec = Self.monday
    try bench.power(.start)
    expectAll(admit: cutsAConnection ? ["192.0.2.7"] : [])
  }

  @Test mutating func upOfOneAgentRevokesOnAllRunningNodes() throws {
    bench.spec.ssh.authorizedKeys = []
    bench.spec.network.allowed = nil
    #expect(try run(Request(.up(.nodes([agent], until: .health)))).status == .success)
    expectAll(admit: [])
  }

  @Test mutating func commandWithAnOutdatedFileDoesNotReadmitARetiredAgent() throws {
    let retired = bench.spec.nodes.removeLast()
    try bench.up(yes: true)
    bench.spec = Self.monday
    try bench.power(.restart, ["a1"])
    #expect(try !bench.node("a1").accepts(retired.address))
  }

  @Test(arguments: [false, true])
  mutating func clusterWithoutARecordKeepsItsAccessUntilUpWritesOne(isOff: Bool) throws {
    forgetRecord()
    bench.spec = Self.tuesday
    try bench.power(.restart, ["a1"])
    expectAll(admit: ["@leaver", "192.0.2.7"])
    #expect(try bench.plan().losses.map(\.key.kind) == [.readmit])
    bench.spec = Self.monday
    if isOff { try bench.power(.stop) }
    #expect(try bench.up().status == .success && !bench.plan().hasChanges)
    expectAll(admit: ["@leaver", "192.0.2.7"])
    #expect(try bench.metadata("a2").access?.network?.allowed == [Self.removed])
  }

  @Test mutating func clusterWithoutARecordStillLosesARevokedKeyAndGivesANewDiskNoRemovedAddress()
    throws
  {
    try changeWithoutTheAgent()
    forgetRecord()
    try run(Request(.power(.start, [agent]), named: [agent]))
    #expect(try admitted(by: bench.node("a1")) == ["192.0.2.7"])
    #expect(try bench.wipe(["a2"], rejoins: true).status == .success)
    #expect(try admitted(by: bench.node("a2")) == [])
  }

  @Test mutating func restoreOfAClusterWithoutARecordNamesTheAddressesThatMayReturn() throws {
    try snapshots { try await $0.create("one") }
    func readmits() throws -> Bool {
      try bench.plan(Request(.snapshot(.restore, name: "one"))).losses.map(\.key.kind)
        .contains(.readmit)
    }
    #expect(try !readmits())
    forgetRecord()
    #expect(try readmits())
  }

  @Test mutating func revocationInAnOutdatedCopyOfTheRecordDoesNotUndoAReadmission() throws {
    bench.spec.ssh.authorizedKeys = []
    try bench.up()
    let outdated = try bench.metadata("a1")
    bench.spec = Self.monday
    try bench.up(yes: true)
    bench.changeDomain("a1") { $0.metadata = outdated }
    try bench.power(.restart, ["a2"])
    expectAll(admit: ["@leaver", "192.0.2.7"])
  }

  @Test func failedRevertOfTheFirstVMLeavesTheRecordOnTheOthers() throws {
    try snapshots { try await $0.create("one") }
    bench.cluster.plant(.revertFails(bench.spec.nodes[0].name))
    #expect(throws: ForgeError.self) { try snapshots { try await $0.restore("one") } }
    #expect(try bench.metadata("a2").pendingSnapshotRestore == "one")
  }

  @Test mutating func removalOfAnAddressNamesItsConnectionToANodeWhoseFilterIsErased() throws {
    bench.cluster.change {
      $0.eraseFilter(of: agent)
      $0.connect("192.0.2.7 5051", to: agent)
    }
    bench.spec.network.allowed = nil
    #expect(try bench.plan().losses.map { $0.detail.contains("of 192.0.2.7") } == [true])
  }

  /// Returns the default cluster with an existing machine that runs DC/OS and is not in the record.
  private static func joiningMachine() -> (WantedCluster, ObservedCluster) {
    var observed = Samples.complete()
    var spec = Samples.spec
    spec.nodes[6].existing = ExistingMachine(hostKey: [])
    observed.only.domains.remove(at: 6)
    if case .facts(var facts)? = observed.nodes[spec.nodes[6].name] {
      facts.filter = FilterReport(.absent, isInUse: true, clients: "192.0.2.9 8080")
      observed.nodes[spec.nodes[6].name] = .facts(facts)
    }
    return (Samples.wanted(spec), observed)
  }

  @Test func closingAMachineThatJoinsWhileInUseIsALoss() {
    let (wanted, observed) = Self.joiningMachine()
    let losses = Planner(wanted, observed: observed).plan().losses
    #expect(
      losses.contains {
        $0.key == Loss.Key(.interrupt, .access(nil), of: wanted.spec.nodes[6].name)
      })
    #expect(losses.contains { $0.detail.hasPrefix("the connections of 192.0.2.9") })
  }

  @Test(arguments: [true, false])
  func mastersFilterIsTheRecordOnlyIfItWasWrittenForAClusterWithoutVMs(hadVMs: Bool) {
    let spec = Self.monday
    let addresses = spec.nodes.map(\.address)
    let access = NetworkAccess(allowed: [], machines: hadVMs ? [] : addresses)
    let filter = PacketFilter(access, vms: hadVMs ? Set(addresses) : [])
    let stored = StoredAccess(
      spec, vms: [],
      filters: [spec.nodes(.master)[0].name: (.loaded(digest: filter.digest), SavedFilter(filter))])
    #expect(stored.network == (hadVMs ? nil : access))
  }

  @Test func keysAreNotRotatedWhileOnlyAnExistingMachineRuns() {
    let (wanted, running) = Self.joiningMachine()
    var observed = running
    for index in observed.only.domains.indices { observed.only.domains[index].state = .shutoff }
    let plan = Planner(wanted, observed: observed, Request(.rotateKeys)).plan()
    #expect(plan.refusals.map(\.summary) == ["no VM is running"])
  }

  @Test(arguments: [true, false])
  func agentThatMesosListsAndTheFilterWouldCutIsALoss(isRecorded: Bool) throws {
    var observed = Samples.complete()
    let loaded = FilterReport(.loaded(digest: PacketFilter(Samples.spec).digest), isInUse: true)
    for case (let name, .facts(var facts)) in observed.nodes {
      facts.filter = loaded
      observed.nodes[name] = .facts(facts)
    }
    let stray = AgentsReport.Agent(
      hostname: "192.0.2.7", id: "S9", isActive: false, cpus: 1, memory: 1)
    observed.agentList = AgentsReport(agents: [stray], source: "")
    for index in observed.only.domains.indices {
      observed.only.domains[index].metadata?.access?.network =
        isRecorded ? NetworkAccess(allowed: [Self.removed], machines: []) : nil
    }
    let plan = Planner(Samples.wanted(), observed: observed).plan()
    #expect(plan.needsConfirmation)
    #expect(plan.losses.map { $0.detail.hasSuffix("add 192.0.2.7 to network.allow") } == [true])
  }
}
