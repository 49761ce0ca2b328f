import ForgeSupport
import Testing

@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that an operator's commands and scripts run once, and that nothing reboots under them.
@Suite(.limited(.cpu)) struct RunOnceTests {
  private var bench: Bench
  private let agent = Samples.name("lxb001")

  init() throws { bench = try .installed(on: DCOSVersion(2, 2, 1)) }

  private func patch(_ run: String, check: String? = nil) -> Request {
    Request(.power(.restart, [agent]), patch: Patch(run: run, check: check))
  }

  private var node: SimulatedNode { get throws { try bench.node("\(agent)") } }

  /// Returns a copy of the cluster for each exchange that runs a program on the agent, in which
  /// that exchange loses its connection.
  private func benches(dropping count: (Bench) throws -> Void) throws -> [Bench] {
    let (world, first) = (bench.cluster.state, try node.commandCount + 1)
    try count(bench)
    let exchanges = bench.cluster.state.trace.dropFirst(world.trace.count).compactMap {
      if case .taskStarted(agent, let task) = $0.kind { task.kind } else { nil }
    }
    return exchanges.indices.filter {
      [OperatorCommandLine.name, OperatorScript.name].contains(exchanges[$0])
    }.map {
      let faults: FaultPlan = [.connectionDropped(agent, atCommand: first + $0)]
      var copy = Bench(
        SimulatedCluster(beginningWith: world, seed: 1, faults: faults), spec: bench.spec)
      copy.siteFiles = bench.siteFiles
      return copy
    }
  }

  private mutating func addScript(_ content: String) {
    bench.spec.site.scripts = [ScriptSpec(file: "/s.sh", phase: .afterInstall, roles: [.agent])]
    bench.siteFiles = ["/s.sh": content]
  }

  private mutating func hang() throws {
    bench.spec.limits.scripts = .seconds(20)
    let error = try #require(try bench.run(patch("sleep 3000")).firstFailure)
    #expect(error.category == .timeout && error.summary.contains("--run still runs"))
    #expect(error.next.text.contains("systemctl stop dcosforge-command"))
  }

  @Test(arguments: ["update", "false"])
  func lostConnectionDoesNotRepeatTheCommand(line: String) throws {
    let copies = try benches { try $0.run(patch(line)) }
    #expect(copies.count == 1)
    for copy in copies {
      #expect(try copy.run(patch(line)).status == (line == "false" ? .step : .success))
      #expect(
        try copy.node("\(agent)").startedPrograms == [line] && copy.cluster.state.faults == [])
    }
  }

  @Test mutating func lostConnectionDoesNotRepeatAScriptThatFails() throws {
    addScript("false")
    let copy = try #require(try benches { try $0.up(yes: true) }.first)
    for count in 1...2 {
      #expect(try copy.up(yes: true).status == .step)
      #expect(try copy.node("\(agent)").startedPrograms.count == count)
    }
  }

  @Test func killedRunIsRepeatedWithoutItsCommandUntilThePatchIsFinished() throws {
    let world = bench.cluster.state
    try bench.run(patch("sleep 30")).check()
    let changes = Array(1..<bench.cluster.state.changes - world.changes)
    for change in TestSize.only([changes.count / 2, changes.count - 1], of: changes) {
      let copy = Bench(
        SimulatedCluster(beginningWith: world, seed: 1, faults: .none), spec: bench.spec)
      _ = try? copy.run(patch("sleep 30"), killAtChanges: world.changes + change)
      try copy.run(patch("sleep 30")).check()
      #expect(try copy.node("\(agent)").startedPrograms.count == 1, "change \(change)")
    }
    try bench.run(patch("sleep 30")).check()
    #expect(try node.startedPrograms.count == 2)
  }

  @Test func failedCheckIsRepeatedWithoutTheCommandOrASecondReboot() throws {
    let nodes = [Samples.name("lxcm02"), agent]
    func request(_ check: String) -> Request {
      Request(.power(.restart, nodes), patch: Patch(run: "update", check: check))
    }
    let boots = try node.boots
    #expect(try bench.run(request("fail on lxb001")).status == .step)
    bench.cluster.powerOff(nodes[0])
    try bench.run(request("true")).check()
    #expect(try bench.node("lxcm02").startedPrograms.count { $0 == "update" } == 1)
    #expect(try node.startedPrograms.count { $0 == "update" } == 1 && node.boots == boots + 1)
    #expect(try node.startedPrograms.count { $0 == "fail on lxb001" } > 1)
  }

  @Test func commandThatRebootsItsNodeSucceedsWithoutASecondReboot() throws {
    let boots = try node.boots
    try bench.run(patch("reboot")).check()
    #expect(try node.startedPrograms == ["reboot"] && node.boots == boots + 1)
    #expect(bench.closedAgents == [])
  }

  @Test func commandThatACrashCutsOffFailsAndIsNotRepeated() throws {
    bench.cluster.plant(.reboot(agent, during: OperatorCommandLine.name))
    #expect(try bench.run(patch("update")).firstFailure?.summary.contains("cut off") == true)
    #expect(try node.startedPrograms == ["update"])
  }

  @Test mutating func commandThatOutlivesItsTimeoutIsReportedAndKeepsItsAgentClosed() throws {
    try hang()
    #expect(try bench.closedAgents == [agent] && bench.health().verdict == .degraded)
    #expect(try bench.statusText().contains("systemctl stop dcosforge-command"))
    bench.spec.limits.scripts = .seconds(3600)
    try bench.run(patch("sleep 3000")).check()
    #expect(try node.startedPrograms.count == 1 && node.cutOffPrograms == [])
  }

  @Test mutating func lostConnectionDoesNotReopenAnAgentUnderItsCommand() throws {
    try hang()
    var drop = 0
    while true {
      drop += 1
      let faults: FaultPlan = [.connectionDropped(agent, atCommand: drop)]
      let copy = Bench(
        SimulatedCluster(beginningWith: bench.cluster.state, seed: 1, faults: faults),
        spec: bench.spec)
      _ = try? copy.up()
      #expect(copy.closedAgents == [agent], "\(faults)")
      guard copy.cluster.state.faults == [] else { break }
    }
    #expect(drop > 2)
  }

  @Test mutating func upAndRepairLeaveAnAgentClosedUnderItsCommand() throws {
    try hang()
    #expect(try bench.up().firstFailure?.summary.hasPrefix("stays closed") == true)
    let wanted = bench.wanted
    let problems = try Simulation.run(on: bench.cluster) {
      try await Repair(wanted, context: $0.context()).problems()
    }.value
    #expect(problems?.contains { $0.seen.contains("still runs") } == true)
    #expect(bench.closedAgents == [agent])
    try bench.run(Request(.undoDrain([agent]))).check()
    let warnings: [String] = try bench.up().records.flatMap(\.outcome.warnings)
    #expect(warnings.contains { $0.contains("still runs") })
  }

  @Test mutating func onlyForceTakesANodeDownUnderItsCommand() throws {
    try hang()
    for request in [patch("update"), Request(.power(.restart, [agent]))] {
      expectError(.refused, "still runs") { try bench.run(request) }
    }
    let forced = Request(.power(.restart, [agent]), force: true, patch: Patch(run: "update"))
    #expect(try bench.run(forced).status == .refused && node.startedPrograms.count == 1)
    try bench.power(.restart, ["\(agent)"], force: true).check()
    #expect(try node.cutOffPrograms == ["sleep 3000"])
  }

  @Test mutating func commandThatWasEndedAsAdvisedIsStartedAgain() throws {
    try hang()
    let disk = try node.disk
    bench.cluster.change { $0.systemctl("systemctl stop dcosforge-command", on: disk) }
    try hang()
    #expect(try node.startedPrograms.count == 2)
  }

  @Test mutating func scriptThatOutlivesItsTimeoutIsReportedAndBlocksAStop() throws {
    addScript("sleep 3000")
    bench.spec.limits.scripts = .seconds(20)
    let error = try #require(try bench.up(yes: true).firstFailure)
    #expect(error.next.text.contains("systemctl stop dcosforge-script"))
    expectError(.refused, "script still runs") { try bench.power(.stop) }
  }
}
