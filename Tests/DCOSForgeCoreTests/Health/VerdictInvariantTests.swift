import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of the health verdict, quorum guard and advice against the simulation's true state.
@Suite(.limited(.cpu)) struct VerdictInvariantTests {
  private func expectNone(
    _ failures: [String], of count: Int, at location: SourceLocation = #_sourceLocation
  ) {
    guard !failures.isEmpty || count == 0 else { return }
    let lines = failures.joined(separator: "\n")
    Issue.record("\(failures.count) of \(count) cases failed:\n\(lines)", sourceLocation: location)
  }

  // MARK: Verdicts

  /// Returns what `status` gets wrong about `fault`, if anything.
  private func statusMistake(_ fault: Fault, on site: SettledCluster) throws -> String? {
    let bench = site.copy([fault])
    try bench.idle(seconds: 120)
    let world = bench.cluster.state
    let health = try bench.readStatus()
    guard health.summary != "healthy" else { return "\(fault): plainly healthy" }
    guard case .pathBlocked(_, _, let port) = fault else { return nil }
    // The remaining checks do not apply to failing executors. `status` reports those as a mere
    // warning, because their symptoms can also have harmless causes.
    let agents = site.agents.compactMap(world.node)
    if health.verdict == .healthy, !agents.allSatisfy(world.taskWouldStart) {
      return "\(fault): no task would start, but \(health.summary)"
    }
    if health.singlePointOfFailure(of: site.spec) == nil,
      !site.masters.allSatisfy({ world.electionWouldSucceed(without: $0) })
    {
      return "\(fault): an election would fail, but a master failure is called tolerated"
    }
    guard let port else { return nil }
    let isNamed = health.nodes.flatMap(\.components).contains {
      $0.state != .ok && $0.evidence.contains("\(port)")
    }
    return isNamed ? nil : "\(fault): the port is not named: \(health.summary)"
  }

  /// The ports come from dcos/dcos's `gen/dcos-config.yaml` and DC/OS's documentation on ports.
  @Test(arguments: ["1.11", "2.2"]) func statusReportsEveryBlockedPathThatDCOSNeeds(release: String)
    throws
  {
    let site = try SettledCluster.of(release)
    let masters = site.masters
    let agents = site.agents
    let privateAgents = site.spec.nodes(.agent).map(\.name)
    var faults = blocks(masters, masters, [2888, 3888, 8080, 8181, 9000, 15101, 15201])
    faults += blocks(masters + agents, masters, [2181, 5050, 62501, nil])
    faults += blocks(masters, agents, [5051, 61001, 62501, nil])
    faults += blocks(privateAgents, privateAgents, [62501, nil])
    if release == "2.2" {
      faults += blocks(masters, masters, [2380, 26257]) + blocks(masters + agents, masters, [2379])
    }
    // Sample every fifth blocked network path. Five is coprime to the lengths of the port lists, so
    // the sample covers different ports.
    faults = TestSize.every(5, of: faults)
    #expect(
      try faults.compactMap { try statusMistake($0, on: site) } == [], "of \(faults.count) faults")
  }

  @Test(arguments: ["1.11", "2.2"]) func statusReportsFailingExecutorsAndAHungInstaller(
    release: String
  ) throws {
    let site = try SettledCluster.of(release)
    let faults = site.agents.map(Fault.executorsFail) + [.installerHangs]
    #expect(
      try faults.compactMap { try statusMistake($0, on: site) } == [], "of \(faults.count) faults")
  }

  @Test(arguments: ["1.11", "2.2"]) func statusStaysHealthyWhenOnlyUnneededPathsAreBlocked(
    release: String
  ) throws {
    let site = try SettledCluster.of(release)
    let all = site.masters + site.agents
    var faults = blocks(all, all, [62080, 8090, 7070, 8101, 8123, 9990, 15055])
    faults += blocks(all, all, [9090, 61420, 61002, 8443, 9443, 8201, 61430])
    faults += blocks(site.agents, site.masters, [26257, 2888, 3888, 2380])
    faults += blocks(all, site.agents, [2181, 3888, 8080])
    if release == "1.11" { faults += blocks(all, all, [2379, 2380, 26257]) }
    #expect(try site.copy(faults).readStatus().summary == "healthy")
    let inner = site.spec.nodes(.agent).map(\.name)
    let outer = site.spec.nodes(.publicAgent).map(\.name)
    let dmz = blocks(inner, outer, [nil]) + blocks(outer, inner, [nil])
    #expect(try site.copy(dmz).readStatus().verdict == .healthy)
  }

  // MARK: Quorum guard

  /// Returns whether the other masters keep a working leader after `restart` powers off `master`,
  /// or nil if `restart` did not power it off.
  private func survivesRestart(of master: NodeName, _ bench: Bench) throws -> Bool? {
    try bench.idle(seconds: 120)
    // Ending the run at the power-off event keeps the master off.
    bench.cluster.observe { event, _ in event.kind == .powerOff(master) ? "off" : nil }
    _ = try? bench.power(.restart, ["\(master)"])
    guard bench.cluster.state.node(master)?.isUp == false else { return nil }
    try bench.idle(seconds: 120)
    let world = bench.cluster.state
    guard let leader = world.ensemble.mesosLeader else { return false }
    return world.canWriteLog(leader, replicas: world.ensemble.serving)
  }

  @Test(arguments: [3888, 2888, 5050])
  func restartNeverLosesTheQuorumWhenPathsBetweenMastersAreBlocked(port: Int) throws {
    let site = try SettledCluster.of("2.2")
    let masters = site.masters
    #expect(try survivesRestart(of: masters[0], site.copy()) == true)
    let all = blocks(masters, masters, [port])
    var cases = all.map { [$0] }
    cases += masters.map { master in
      let others = masters.filter { $0 != master }
      return blocks(others, others, [port])
    }
    cases = TestSize.every(4, of: cases)
    // Blocking all paths between the masters is tested only for the election port. Doing so for
    // another port would leave no quorum to keep.
    if port == 3888 { cases.append(all) }
    var failures: [String] = []
    for faults in cases {
      for master in masters where try survivesRestart(of: master, site.copy(faults)) == false {
        failures.append("restart \(master) with \(faults)")
      }
    }
    expectNone(failures, of: cases.count * masters.count)
  }

  // MARK: Clusters that are starting

  private func isHarmful(_ remedy: Remedy) -> Bool {
    let words =
      remedy.line.split(separator: " ") + remedy.purpose.split(separator: " ").prefix(1)
    return !remedy.erases.isEmpty
      || words.contains { ["restart", "reboot", "reset", "wipe"].contains(String($0)) }
  }

  @Test(
    arguments: TestSize.every(
      4, of: ["start", "host reboot", "restart of a master", "rolling restart"]))
  func diagnoseSuggestsNoRestartOrWipeWhileTheClusterIsStarting(during event: String) throws {
    let site = try SettledCluster.of("2.2")
    let bench = site.copy()
    let spec = site.spec
    let keys = bench.wanted.keys
    let leader = site.world.ensemble.leader
    if event == "start" { try bench.power(.stop) }
    if event == "host reboot" { for node in spec.nodes { bench.cluster.reboot(node.name) } }
    let nodes = spec.nodes.filter { event != "restart of a master" || $0.address == leader }
    let worlds = try bench.worlds(every: .seconds(5)) { cluster in
      if event == "host reboot" { return try await cluster.clock.sleep(for: .seconds(200)) }
      let report = try await Workflow(
        event == "start" ? .start : .restart, nodes, of: spec, keys: keys,
        context: cluster.context(of: spec)
      ).run()
      #expect(report.status == .success)
    }
    let failures: [String] = try TestSize.every(4, of: worlds).compactMap { world in
      let copy = SimulatedCluster(beginningWith: world, seed: 1, faults: .none)
      let diagnosis = try Simulation.run(on: copy) {
        await Diagnose(spec, keys: keys, context: $0.context(of: spec), redaction: Redaction())
          .run()
      }.value
      guard let remedy = diagnosis.next.first, isHarmful(remedy) else { return nil }
      return "\(world.now.since(worlds[0].now)): \(diagnosis.health.summary) → \(remedy.text)"
    }
    expectNone(failures, of: worlds.count)
  }

  /// After a restart, Exhibitor reports "latent" at 20 seconds and "down" at 50 seconds.
  @Test(arguments: [1, 3], [20, 50]) func repairWaitsForAStartingExhibitorWithoutChangingAnything(
    masters: Int, age: Int
  ) throws {
    let site = try SettledCluster.of("2.2")
    let bench = site.copy()
    for name in site.masters.prefix(masters) { bench.restartUnits(on: name) }
    try bench.idle(seconds: age)
    let wanted = bench.wanted
    let changes = bench.cluster.state.changes
    let report = try Simulation.run(on: bench.cluster) {
      try await Repair(wanted, context: $0.context(of: wanted.spec)).run(
        delegate: UnattendedDelegate())
    }.value
    #expect((report?.status ?? .success) == .success)
    #expect(bench.cluster.read(\.changes) == changes)
    #expect(try bench.readStatus().verdict == .healthy)
  }

  // MARK: Behavior of the simulation

  @Test func simulatedQuorumSurvivesBlockedElectionPortUntilTheLeaderReboots() throws {
    let site = try SettledCluster.of("2.2")
    #expect(site.masters.allSatisfy { site.world.electionWouldSucceed(without: $0) })
    for master in site.spec.nodes(.master) {
      let bench = site.copy(blocks(site.masters, site.masters, [3888]))
      try bench.idle(seconds: 120)
      #expect(
        bench.cluster.read { $0.ensemble.isComplete && !$0.electionWouldSucceed(without: nil) })
      bench.cluster.reboot(master.name)
      try bench.idle(seconds: 300)
      let serving = master.address == site.world.ensemble.leader ? 0 : 2
      #expect(bench.cluster.read(\.ensemble.serving.count) == serving)
      bench.cluster.removeFaults()
      try bench.idle(seconds: 120)
      #expect(bench.cluster.state.ensemble.isComplete)
    }
  }

  @Test func simulatedTaskNeedsOnlyItsExecutorAndThePathsToAndFromTheLeader() throws {
    let site = try SettledCluster.of("2.2")
    let agent = try site.copy().node("a1")
    let faults =
      blocks(site.masters, [agent.name], [5051]) + blocks([agent.name], site.masters, [5050])
      + site.agents.map(Fault.executorsFail)
    let fatal = faults.filter { !site.copy([$0]).cluster.state.taskWouldStart(on: agent) }
    #expect(fatal.count == 3)
  }

  @Test func simulatedExhibitorReportsServingOnlyAfterTwoPollIntervals() throws {
    let bench = try SettledCluster.of("2.2").copy()
    bench.restartUnits(on: Samples.name("m1"))
    for (index, code) in [nil, 1, 3, 3].enumerated() {
      try bench.idle(seconds: 29)
      let world = bench.cluster.state
      let node = try bench.node("m1")
      let ports = world.listeningPorts(of: node)
      #expect(node.exhibitorView.first?.code == code)
      #expect(ports.contains(8181) && ports.contains(3888) == (code != nil))
      #expect(world.unitAge(.exhibitor, on: node) == Duration.seconds(29 * (index + 1)))
    }
  }

  private func blocks(_ sources: [NodeName], _ targets: [NodeName], _ ports: [Int?]) -> [Fault] {
    var faults: [Fault] = []
    for source in sources {
      for target in targets where target != source {
        faults += ports.map { .pathBlocked(from: source, to: target, port: $0) }
      }
    }
    return faults
  }
}

/// A cluster that is installed once and has run too long to count as starting.
private struct SettledCluster {
  private static let oldest = Result { try SettledCluster(DCOSVersion(1, 11, 2)) }
  private static let newest = Result { try SettledCluster(DCOSVersion(2, 2, 1)) }

  let spec: ClusterSpec
  let world: SimulatedWorld
  var masters: [NodeName] { spec.nodes(.master).map(\.name) }
  var agents: [NodeName] { spec.nodes.filter(\.role.isAgent).map(\.name) }

  private init(_ version: DCOSVersion) throws {
    var spec = Samples.cluster(masters: 3, agents: 2, publicAgents: 1)
    spec.dcos.version = version
    let bench = try Bench.installed(spec)
    try bench.idle(seconds: 900)
    self.spec = spec
    world = bench.cluster.state
  }

  static func of(_ release: String) throws -> SettledCluster {
    try (release == "1.11" ? oldest : newest).get()
  }

  func copy(_ faults: [Fault] = []) -> Bench {
    let cluster = SimulatedCluster(beginningWith: world, seed: 1, faults: FaultPlan(faults))
    cluster.change { $0.membershipChanged() }
    return Bench(cluster, spec: spec)
  }
}

extension Bench {
  fileprivate func readStatus() throws -> ClusterHealth {
    let spec = spec
    let keys = ring.all
    return try Simulation.run(on: cluster) {
      await Status(spec, keys: keys, context: $0.context(of: spec)).read()
    }.value
  }

  fileprivate func restartUnits(on name: NodeName) {
    cluster.change { world in
      guard let disk = world.node(name)?.disk else { return }
      world.machines[disk]?.stopDCOS()
      world.membershipChanged()
      world.startDCOS(disk)
    }
  }

  /// Returns snapshots of the simulated world taken every `interval` while `work` runs. Diagnosing
  /// the snapshots afterward ensures that a slow diagnosis misses no moment.
  fileprivate func worlds(
    every interval: Duration,
    during work: @escaping @Sendable (SimulatedCluster) async throws -> Void
  ) throws -> [SimulatedWorld] {
    let worlds = Locked<[SimulatedWorld]>([])
    _ = try Simulation.run(on: cluster) { cluster in
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          while !Task.isCancelled {
            worlds.withLock { $0.append(cluster.state) }
            try await cluster.clock.sleep(for: interval)
          }
        }
        try await work(cluster)
        group.cancelAll()
      }
    }
    return worlds.withLock { $0 }
  }
}

extension SimulatedWorld {
  /// Returns whether the masters other than `lost` could elect a ZooKeeper leader, and a Mesos
  /// leader that can recover its registry.
  fileprivate func electionWouldSucceed(without lost: NodeName?) -> Bool {
    let members = ensemble.members.filter { isConnected($0) && name(at: $0) != lost }
    return zooKeeperCandidates(among: members).contains { candidate in
      let replicas = voters(for: candidate, among: members).filter { address in
        guard let node = disk(at: address).flatMap({ machines[$0] }) else { return false }
        return runsMesosMaster(node) && node.hasMesosLog && !hasEmptyReplica(node)
      }
      return replicas.contains { canWriteLog($0, replicas: replicas) }
    }
  }
}
