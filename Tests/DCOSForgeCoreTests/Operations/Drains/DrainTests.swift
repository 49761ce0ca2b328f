import ForgeSupport
import Testing

@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `drain` and `drain --undo`.
@Suite(.limited(.cpu)) struct DrainTests {
  private let agent = Samples.name("lxb002")

  private func drained(on version: DCOSVersion) throws -> Bench {
    let bench = try Bench.installed(on: version)
    try bench.deploy("web", on: [0, 1]) { $0.isOnePerAgent = true }
    try bench.run(Request(.drain([agent], reason: "new <disks> & \"fans\""))).check()
    return bench
  }

  private func repair(_ bench: Bench) throws {
    let wanted = bench.wanted
    try Simulation.run(on: bench.cluster) {
      try await Repair(wanted, context: $0.context(of: wanted.spec))
        .run(delegate: UnattendedDelegate())
    }.value?.check()
  }

  @Test(arguments: TestSize.sample(DCOSVersion.closings), TestSize.only([true], of: [true, false]))
  func noRoutineCommandReturnsADrainedAgent(version: DCOSVersion, isOn: Bool) throws {
    var bench = try drained(on: version)
    if !isOn { try bench.power(.stop, ["\(agent)"]).check() }
    let commands: [(inout Bench) throws -> Void] = [
      { try $0.up().check() }, { try repair($0) }, { try $0.power(.start).check() },
      { try $0.power(.restart).check() },
      {
        $0.parameter = "resolvers: [1.1.1.1]"
        try $0.up().check()
      },
    ]
    for (index, command) in commands.enumerated() {
      try command(&bench)
      #expect(try bench.node("\(agent)").isUp == isOn, "command \(index)")
      #expect(bench.closedAgents == (isOn ? [agent] : []), "command \(index)")
      #expect(!bench.hosts(of: "web").contains(agent))
    }
    let status = try bench.statusText()
    #expect(status.contains(#/drained since 2024-\S+Z: new <disks> & "fans"/#))
    #expect(!status.contains("inactive"))
    #expect(status.contains("is healthy") && bench.fewestServing("web") == 1)

    try bench.run(Request(.undoDrain([agent]))).check()
    #expect(try bench.closedAgents == [] && bench.node("\(agent)").isUp)
    try bench.up().check()
    #expect(try !bench.plan().hasChanges && !bench.statusText().contains("drained"))
  }

  @Test(arguments: DCOSVersion.closings) func drainOutlastsAWipe(version: DCOSVersion) throws {
    let bench = try drained(on: version)
    try bench.wipe(["\(agent)"], rejoins: true).check()
    #expect(try bench.closedAgents == [agent] && bench.metadata("\(agent)").drain != nil)
  }

  @Test func agentThatTakesANewIDByItselfStaysClosed() throws {
    let bench = try drained(on: DCOSVersion(2, 2, 1))
    let disk = try bench.node("\(agent)").disk
    bench.cluster.change { $0.dropAgentID(disk) }
    bench.cluster.reboot(agent)
    try bench.idle(seconds: 200)
    #expect(bench.cluster.state.ensemble.drained.isEmpty && bench.closedAgents == [agent])
    try bench.up().check()
    #expect(bench.cluster.state.ensemble.drained.count == 1)
  }

  @Test func startStartsADrainedAgentThatItNamesAndLeavesItClosed() throws {
    let bench = try drained(on: DCOSVersion(2, 2, 1))
    try bench.power(.stop, ["\(agent)"]).check()
    try bench.run(Request(.power(.start, [agent]), named: [agent])).check()
    #expect(bench.closedAgents == [agent])
  }

  @Test func agentThatIsDrainedWhileOffTakesNoTasksWhenItBoots() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    bench.cluster.powerOff(agent)
    try bench.run(Request(.drain([agent], reason: nil))).check()
    #expect(bench.cluster.state.isInMaintenance(bench.spec.nodes[5].address))
  }

  @Test func operatorsMaintenanceWindowsStay() throws {
    let bench = try Bench.installed(on: DCOSVersion(1, 13, 10))
    let window =
      #"{"machine_ids":[{"hostname":"other","ip":"10.9.9.9"}],"#
      + #""unavailability":{"start":{"nanoseconds":1900000000000000001}}}"#
    bench.cluster.change { $0.ensemble.windows = #"{"windows":[\#(window)]}"# }
    try bench.run(Request(.drain([agent], reason: nil))).check()
    #expect(bench.cluster.state.ensemble.windows.contains(window) && bench.closedAgents == [agent])
    try bench.run(Request(.undoDrain([agent]))).check()
    #expect(bench.cluster.state.ensemble.windows == #"{"windows":[\#(window)]}"#)
  }

  @Test(arguments: DCOSVersion.closings.dropFirst())
  func agentWithAnOperatorsFutureWindowIsDrainedAndStaysSo(version: DCOSVersion) throws {
    let bench = try Bench.installed(on: version)
    let address = bench.spec.nodes[5].address
    bench.cluster.change {
      $0.ensemble.windows =
        #"{"windows":[{"machine_ids":[{"hostname":"\#(address)","ip":"\#(address)"}],"#
        + #""unavailability":{"start":{"nanoseconds":1900000000000000001}}}]}"#
    }
    try bench.run(Request(.drain([agent], reason: nil))).check()
    try bench.up().check()
    #expect(try bench.node("\(agent)").isHeld || !bench.cluster.state.ensemble.drained.isEmpty)
  }

  @Test func wipeTakesItsAgentOutOfTheMaintenanceWindow() throws {
    let bench = try Bench.installed(on: DCOSVersion(1, 13, 10))
    try bench.wipe(["\(agent)"], rejoins: false).check()
    #expect(!bench.cluster.state.isInMaintenance(bench.spec.nodes[5].address))
  }

  @Test func drainThatCannotEndLeavesNoRecord() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [1, 1])
    bench.cluster.change {
      $0.marathon.unoffered = Set([4, 6].map { Samples.spec.nodes[$0].address })
    }
    #expect(try bench.run(Request(.drain([agent], reason: nil))).status == .timeout)
    #expect(try bench.closedAgents == [] && bench.metadata("\(agent)").drain == nil)
  }

  @Test func drainIsRefusedWhileTheMastersAreOff() throws {
    let bench = try Bench.installed()
    for master in bench.spec.nodes(.master) { bench.cluster.powerOff(master.name) }
    expectError(.refused, "most masters are off") {
      try bench.run(Request(.drain([agent], reason: nil)))
    }
  }

  @Test(arguments: TestSize.sample(DCOSVersion.closings))
  func undoWhileTheClusterIsOffTakesEffectWithItsStart(version: DCOSVersion) throws {
    let bench = try drained(on: version)
    try bench.power(.stop).check()
    try bench.run(Request(.undoDrain([agent]))).check()
    try bench.power(.start).check()
    #expect(try bench.closedAgents == [] && bench.node("\(agent)").isUp)
  }

  @Test func statusDoesNotAdviseAnUndoForAnAgentThatIsMerelyStopped() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.power(.stop, ["\(agent)"]).check()
    #expect(try !bench.statusText().contains("--undo"))
  }

  @Test func masterCannotBeDrained() throws {
    expectError(.refused, "only agents can be drained") {
      try Bench.installed().run(Request(.drain([Samples.name("lxzk01")], reason: nil)))
    }
  }

  private func killedAfterItsRecord() throws -> Bench {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [1, 1])
    for _ in 1...5 where try bench.metadata("\(agent)").drain == nil {
      _ = try? bench.run(
        Request(.drain([agent], reason: nil)), killAtChanges: bench.cluster.state.changes + 3)
    }
    try #require(bench.hosts(of: "web") == [agent, agent])
    return bench
  }

  @Test func killedDrainDegradesTheClusterUntilItIsRepeated() throws {
    let bench = try killedAfterItsRecord()
    #expect(try bench.health().verdict == .degraded && !bench.statusText().contains("is drained"))
    try bench.up().check()
    #expect(try bench.statusText().contains("drain is unfinished"))
    try bench.run(Request(.drain([agent], reason: nil))).check()
    #expect(try bench.health().isHealthy)
  }

  @Test func stopMovesTheReplicasThatAKilledDrainHasLeft() throws {
    let bench = try killedAfterItsRecord()
    try bench.power(.stop, ["\(agent)"]).check()
    #expect(try bench.fewestServing("web") == 1 && bench.health().isHealthy)
  }

  @Test(arguments: TestSize.only([DCOSVersion(2, 2, 1)], of: DCOSVersion.closings), [false, true])
  func drainOutlastsASnapshotRestore(version: DCOSVersion, isKilled: Bool) throws {
    let bench = try Bench.installed(on: version)
    try bench.deploy("web", on: [0, 1]) { $0.isOnePerAgent = true }
    let (spec, keys) = (bench.spec, bench.wanted.keys)
    func snapshots(_ body: @escaping @Sendable (Snapshots) async throws -> Void) throws {
      _ = try Simulation.run(on: bench.cluster) {
        let snapshots = Snapshots(spec, keys: keys, context: $0.context(of: spec))
        try await body(snapshots)
        try await snapshots.awaitHealth()
      }
    }
    try snapshots { try await $0.create("one") }
    try bench.run(Request(.drain([agent], reason: "bad disk"))).check()
    if isKilled {
      // What a kill right after the agent's revert leaves: only the pool's copy has the drain.
      bench.changeDomain("\(agent)") {
        $0.metadata?.record(.takenBack)
        $0.metadata?.record(.reactivated)
      }
    }
    try snapshots { try await $0.restore("one", delegate: UnattendedDelegate()) }
    #expect(try bench.metadata("\(agent)").drain?.reason == "bad disk")
    #expect(try bench.closedAgents == [agent] && bench.health().isHealthy)
    #expect(!bench.hosts(of: "web").contains(agent))
  }

  @Test func drainThatFailsAfterASnapshotRestoreAdvisesNoSecondRestore() throws {
    let bench = try Bench.installed(on: DCOSVersion(2, 2, 1))
    try bench.deploy("web", on: [1, 1]) { $0.startup = .zero }
    let (spec, keys) = (bench.spec, bench.wanted.keys)
    func snapshots(_ body: @escaping @Sendable (Snapshots) async throws -> Void) throws {
      _ = try Simulation.run(on: bench.cluster) {
        let snapshots = Snapshots(spec, keys: keys, context: $0.context(of: spec))
        try await body(snapshots)
        try await snapshots.awaitHealth()
      }
    }
    try snapshots { try await $0.create("one") }
    try bench.run(Request(.drain([agent], reason: nil))).check()
    bench.cluster.change { $0.marathon.fullAgents = Set([4, 6].map { spec.nodes[$0].address }) }
    let error = #expect(throws: ForgeError.self) {
      try snapshots { try await $0.restore("one", delegate: UnattendedDelegate()) }
    }
    #expect(error?.next.text.contains("drain \(agent) --allow-downtime") == true)
  }

  enum Work: CaseIterable { case drain, undo, stop, patch }

  @Test(arguments: TestSize.sample(DCOSVersion.closings), Work.allCases)
  func runThatIsKilledOrInterruptedLeavesNoAgentClosedWithoutStatusSayingSo(
    version: DCOSVersion, work: Work
  ) throws {
    let first = try work == .undo ? drained(on: version) : Bench.installed(on: version)
    try first.deploy("api", on: work == .undo ? [0, 2] : [1, 2]) { $0.isOnePerAgent = true }
    let request =
      switch work {
      case .drain: Request(.drain([agent], reason: nil))
      case .undo: Request(.undoDrain([agent]))
      case .stop: Request(.power(.stop, [agent]))
      case .patch: Request(.power(.restart, [agent]), patch: Patch(run: "true"))
      }
    let world = first.cluster.state
    let seconds = Int(try first.run(request).elapsed.wholeSeconds)
    let kills = (1...first.cluster.state.changes - world.changes).map { ($0, nil as Duration?) }
    let stops = stride(from: 0, to: seconds, by: 3).map { (nil as Int?, Duration.seconds($0)) }
    for (change, delay) in TestSize.sample(kills) as [(Int?, Duration?)] + TestSize.sample(stops) {
      let cluster = SimulatedCluster(beginningWith: world, seed: 1, faults: .none)
      let bench = Bench(cluster, spec: first.spec)
      let point = "change \(change ?? 0), \(delay ?? .zero)"
      _ = try? bench.run(
        request, killAtChanges: change.map { world.changes + $0 }, stopAfter: delay)
      if !bench.closedAgents.isEmpty {
        #expect(
          try bench.statusText().contains(#/lxb002:? (is drained|its drain|may take no)/#),
          "\(point)")
      }
      #expect(try bench.up().firstFailure == nil, "\(point)")
      if try bench.metadata("\(agent)").drain == nil {
        #expect(bench.closedAgents == [], "\(point)")
      }
      #expect(bench.fewestServing("api") ?? 0 >= 1, "\(point)")
    }
  }
}
