import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeRehearsal
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that take down each unit of each role and DC/OS version, and follow `diagnose`'s advice.
@Suite(.limited(.cpu)) struct BrokenUnitTests {
  enum Break: CaseIterable {
    case stopped, failing
    /// A stop of the unit, followed by a restart of the node's other units.
    case stoppedBeforeRestart
    case failingAcrossReboot

    var isStop: Bool { self == .stopped || self == .stoppedBeforeRestart }
  }

  struct Case: CustomTestStringConvertible {
    var cluster: Int
    var role: NodeRole
    var unit: DCOSUnit
    var kind: Break

    var testDescription: String {
      let spec = clusters[cluster].spec
      return
        "\(spec.dcos.version), \(spec.nodes(.master).count) masters: \(unit.name) \(kind) on \(role)"
    }
  }

  private static let clusters = ([DCOSVersion(1, 11, 2)] + DCOSVersion.newest).flatMap { version in
    [1, 3].map { masters in
      var spec = Samples.cluster(masters: masters, agents: 1, publicAgents: 1)
      spec.dcos.version = version
      return Rehearsal(spec)
    }
  }

  private static let cases = clusters.indices.flatMap { index in
    [NodeRole.master, .agent, .publicAgent].flatMap { role in
      let units = DCOSUnit.list(for: role, clusters[index].spec.dcos.version)
      // The unit of DC/OS's own checks fails for what they find, which `NodeChecks` reads.
      return (units.filter { $0.name != NodeChecks.unit } + [DCOSUnit(NodeUnits.docker)])
        .flatMap { unit in
          Break.allCases.map { Case(cluster: index, role: role, unit: unit, kind: $0) }
        }
    }
  }

  private struct Operator {
    var driver: SimulationDriver
    var cluster: SimulatedCluster { driver.cluster }
    var spec: ClusterSpec { driver.rehearsal.spec }

    init(_ rehearsal: Rehearsal) {
      var scenario = Scenario(seed: 1)
      scenario.beginning = .healthy
      driver = SimulationDriver(rehearsal, scenario, rehearsal.healthyCluster())
    }

    func wait(seconds: Int = 300) throws {
      _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(seconds)) }
    }

    func diagnose() throws -> Diagnosis { try driver.diagnose(driver.wanted) }

    /// Runs an advised `exec` command.
    func run(_ remedy: Remedy) throws {
      let words = try #require(remedy.line.wholeMatch(of: /.* --node (\S+) -- '?([^']*)'?/))
      let disk = try #require(cluster.state.node(Samples.name(String(words.1)))?.disk)
      cluster.change { $0.systemctl(String(words.2), on: disk) }
    }
  }

  @Test(arguments: TestSize.every(283, of: cases))
  func diagnoseNamesTheUnitAndItsAdviceEndsHealthy(_ broken: Case) throws {
    let user = Operator(Self.clusters[broken.cluster])
    let node = try #require(user.spec.nodes(broken.role).last).name
    let unit = broken.unit.name
    try user.wait()
    user.cluster.takeDown(unit, on: node, as: broken.kind.isStop ? .stopped : .broken)
    if broken.kind == .stoppedBeforeRestart { user.cluster.restartUnits(on: node) }
    if broken.kind == .failingAcrossReboot {
      user.cluster.reboot(node)
      try user.wait()
    }
    try user.wait(seconds: 90)
    var diagnosis = try user.diagnose()
    guard !broken.kind.isStop || broken.unit.duty == .always else {
      return #expect(diagnosis.health.isHealthy, "\(diagnosis.health.summary)")
    }
    let cause = try #require(diagnosis.health.firstCause)
    #expect(cause.node == node, "\(diagnosis.health.summary)")
    #expect(diagnosis.health[cause]?.unit == unit, "\(diagnosis.health.summary)")
    #expect(diagnosis.health[cause]?.evidence.contains(unit) == true)
    #expect(Self.independentFailures(diagnosis.health) == [cause], "\(diagnosis.health.summary)")
    #expect(!diagnosis.next.contains { $0.line.contains(/restart|wipe|repair|wait/) })
    if !broken.kind.isStop {
      #expect(diagnosis.journal.contains { $0.message == "simulated error in \(unit)" })
      user.cluster.mend(unit, on: node)
      try user.wait()
      diagnosis = try user.diagnose()
    }
    if let remedy = diagnosis.next.first {
      try user.run(remedy)
      try user.wait()
    }
    #expect(try user.diagnose().health.summary == "healthy")
  }

  private static func independentFailures(_ health: ClusterHealth) -> [HealthCause] {
    health.nodes.flatMap { node in
      node.components.filter { $0.state == .fail && $0.waitsOn == nil }.map {
        HealthCause(node: node.node, component: $0.component)
      }
    }
  }

  @Test func aLastingFaultIsNamedAtTheFirstFailureOnANodeThatHasJustBooted() throws {
    let user = Operator(try #require(Self.clusters.last))
    let agent = user.spec.nodes(.agent)[0].name
    let unit = "dcos-mesos-slave.service"
    user.cluster.reboot(agent)
    try user.wait(seconds: 100)
    user.cluster.takeDown(unit, on: agent, as: .broken)
    let health = try user.diagnose().health
    let node = try #require(health.nodes.first { $0.node == agent })
    try #require(health.startup(of: .mesosAgent, on: agent) == .dependency)
    let lines = [
      (1, "Starting \(unit)..."), (1, "Started \(unit)."),
      (7, "Failed to perform recovery: Configuration change not permitted under 'additive' policy"),
      (1, "\(unit): Main process exited, code=exited, status=1/FAILURE"),
      (1, "\(unit): Failed with result 'exit-code'."),
    ]
    let stop = [(1, "Stopping \(unit)..."), (1, "Stopped \(unit).")]
    let entries = (stop + lines).enumerated().map {
      LogEntry(node: agent, microseconds: Int64($0) * 100_000, unit: unit, pid: $1.0, message: $1.1)
    }
    let journal = UnitJournal(entries, now: 1)
    try #require(journal.isFirstFailure)
    let finding = UnitFinding(
      try #require(node[.mesosAgent]), of: node, in: health, journal: journal)
    #expect(finding.hasOwnError && finding.fault(refining: nil)?.id == "agent-incompatible")
  }

  @Test func aMastersFailedTimerHidesNothingOnAnAgent() throws {
    let user = Operator(try #require(Self.clusters.last))
    let master = user.spec.nodes(.master)[0].name
    let agent = user.spec.nodes(.agent)[0].name
    try user.wait()
    user.cluster.takeDown("dcos-diagnostics-mesos-state.service", on: master, as: .failed)
    user.cluster.takeDown("dcos-mesos-slave.service", on: agent, as: .broken)
    let health = try user.diagnose().health
    let dead = HealthCause(node: agent, component: .mesosAgent)
    #expect(health.firstCause == dead)
    #expect(
      Self.independentFailures(health) == [.init(node: master, component: .otherUnits), dead])
  }

  @Test func oneCommandStartsEveryStoppedUnitOfANode() throws {
    let user = Operator(try #require(Self.clusters.last))
    let master = user.spec.nodes(.master)[0].name
    try user.wait()
    for unit in DCOSUnit.list(for: .master, user.spec.dcos.version) {
      user.cluster.takeDown(unit.name, on: master, as: .stopped)
    }
    let diagnosis = try user.diagnose()
    #expect(diagnosis.health.firstCause == HealthCause(node: master, component: .exhibitor))
    try user.run(try #require(diagnosis.next.first))
    try user.wait()
    #expect(try user.diagnose().health.summary == "healthy")
  }

  @Test(arguments: TestSize.only([clusters.count - 1], of: clusters.indices))
  func whileAClusterBootsTheOnlyAdviceIsToWait(cluster: Int) throws {
    let user = Operator(Self.clusters[cluster])
    try user.wait()
    for node in user.spec.nodes { user.cluster.reboot(node.name) }
    var advice: Set<Remedy> = []
    for _ in 0..<80 {
      advice.formUnion(try user.diagnose().next.prefix(1))
      try user.wait(seconds: 3)
    }
    #expect(advice.filter { !$0.text.contains("the node is booting") } == [.awaitStartup])
    #expect(try user.diagnose().health.isHealthy)
  }

  @Test(arguments: DCOSVersion.newest, [NodeRole.master, .agent, .publicAgent])
  func everyUnitThatIsNeededIsInTheTable(version: DCOSVersion, role: NodeRole) {
    let units = DCOSUnit.list(for: role, version)
    for case .unit(let name) in units.flatMap({ $0.needs + $0.uses }) {
      #expect(units.contains { $0.name == name }, "\(name)")
    }
  }
}
