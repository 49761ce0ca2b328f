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

/// Tests that an app runs again after the disk with its persistent volume is erased. The app `db`
/// has its volume on lxb001, and `other` on lxb002.
@Suite(.limited(.cpu)) struct LostVolumeTests {
  private static let versions = [
    DCOSVersion(1, 11, 13), DCOSVersion(1, 12, 5), DCOSVersion(1, 13, 9), DCOSVersion(2, 0, 6),
  ]
  private let agent = Samples.name("lxb001")
  private static let task = ResidentApp.volume(of: "db", number: 1).replacing("#data#", with: ".")
  private let command = "`dcos marathon task stop --wipe \(task)`"

  private func running(_ version: DCOSVersion = DCOSVersion(1, 11, 13)) throws -> Bench {
    var spec = Samples.spec
    spec.dcos.version = version
    spec.nodes.removeAll { ["lxzk02", "lxzk03"].contains($0.name.description) }
    let bench = try Bench.installed(spec)
    bench.cluster.change {
      $0.startResidentApp("db", on: agent, writing: "rows")
      $0.startResidentApp("other", on: Samples.name("lxb002"), writing: "rows")
    }
    return bench
  }

  private func app(_ name: String, _ bench: Bench) throws -> ResidentApp {
    try #require(bench.cluster.state.marathon.residents[name])
  }

  private func warnings(_ report: RunReport) -> [String] {
    report.records.flatMap(\.outcome.warnings)
  }

  private func expectOnlyDBHasANewVolume(_ bench: Bench) throws {
    #expect(try app("db", bench).state == .running)
    #expect(try app("db", bench).volume != ResidentApp.volume(of: "db", number: 1))
    #expect(try app("other", bench).volume == ResidentApp.volume(of: "other", number: 2))
  }

  private func retireAgent(_ bench: inout Bench) throws {
    bench.spec.nodes.removeAll { $0.name == agent }
    try bench.up(yes: true).check()
  }

  private func deleteDisks(_ bench: Bench) throws -> RunReport {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) {
      let context = $0.context(of: wanted.spec)
      let request = try await KeptDisks(wanted.spec, context: context).request(deleting: ["lxb001"])
      return try await Workflow(request, wanted, context: context).run(
        delegate: UnattendedDelegate())
    }.value
  }

  @Test(arguments: TestSize.sample(versions), [true, false])
  func appRunsAgainAfterItsAgentIsWiped(_ version: DCOSVersion, rejoins: Bool) throws {
    let bench = try running(version)
    let report = try bench.wipe(["lxb001"], rejoins: rejoins)
    #expect(report.status == .success)
    #expect(!warnings(report).contains { $0.contains("--wipe") })
    try expectOnlyDBHasANewVolume(bench)
  }

  @Test func wipeDoesNotWaitForAnEarlierAgentThatTheLeaderAwaitsAtTheSameAddress() throws {
    let bench = try running(DCOSVersion(2, 0, 6))
    let address = try #require(bench.spec.node(Samples.name("lxb003"))).address
    bench.cluster.change {
      $0.ensemble.mesosElected = $0.now
      $0.ensemble.silentSince[address] = $0.now
    }
    let report = try bench.wipe(["lxb003"], rejoins: false)
    let step = try #require(report.records.first { $0.step.id.kind == .markGone })
    #expect(report.status == .success && step.ended - step.started < .seconds(30))
  }

  /// Returns a cluster whose Mesos leader was elected after lxb001 lost its power.
  private func awaitingAgent(_ version: DCOSVersion) throws -> Bench {
    let bench = try running(version)
    bench.cluster.powerOff(agent)
    try bench.idle(seconds: 5)
    bench.cluster.change { $0.ensemble.mesosElected = $0.now }
    try bench.idle(seconds: 30)
    return bench
  }

  @Test(arguments: versions)
  func wipeDoesNotWaitForAStoppedAgentThatANewLeaderAwaits(_ version: DCOSVersion) throws {
    let bench = try awaitingAgent(version)
    let report = try bench.wipe(["lxb001"])
    #expect(report.status == .success)
    for record in report.records where [.markGone, .trial].contains(record.step.id.kind) {
      #expect(record.ended - record.started < .seconds(30), "\(record.step.id)")
    }
    let db = try app("db", bench)
    #expect(
      db.volume != ResidentApp.volume(of: "db", number: 1)
        || warnings(report).contains { $0.contains(command) })
  }

  @Test func upDoesNotWaitToRetireAStoppedAgentThatANewLeaderAwaits() throws {
    var bench = try awaitingAgent(DCOSVersion(2, 0, 6))
    bench.spec.nodes.removeAll { $0.name == agent }
    let step = try #require(try bench.up(yes: true).records.first { $0.step.id.kind == .retire })
    #expect(step.failure == nil && step.ended - step.started < .seconds(30))
  }

  /// An undo would bring such an agent back, and Marathon would destroy a volume it had released.
  @Test func volumeOfAnAgentThatIsNotGoneIsNotReleasedWhileItsDiskIsKept() throws {
    let bench = try running()
    let (id, address) = (try app("db", bench).agentID, try app("db", bench).host)
    bench.cluster.change {
      $0.ensemble.registered.removeAll { $0 == address }
      $0.ensemble.admitted[id] = nil
    }
    bench.kill(.rejoin("lxb001"), after: .join)
    #expect(try app("db", bench).volume == ResidentApp.volume(of: "db", number: 1))
  }

  @Test func appThatADrainHadStoppedRunsAgainAfterItsAgentIsWiped() throws {
    let bench = try running(DCOSVersion(2, 0, 6))
    let (id, master) = (try app("db", bench).agentID, try bench.node("lxzk01"))
    bench.cluster.change { _ = $0.applyOperatorCall(.drain(agent: id), through: master) }
    try #require(try app("db", bench).state == .waiting)
    try bench.wipe(["lxb001"]).check()
    try expectOnlyDBHasANewVolume(bench)
  }

  /// Marathon would keep the ID of the instance that it moves, so a late call would hit new data.
  @Test func instanceThatMarathonMayStillMoveItselfGetsOnlyTheCommand() throws {
    let bench = try running(DCOSVersion(1, 13, 2))
    try bench.idle(seconds: 60)
    // Marathon hears nothing of the task once Mesos has dropped the agent (MESOS-9545).
    let address = try app("db", bench).host
    bench.cluster.change { $0.ensemble.registered.removeAll { $0 == address } }
    let report = try bench.wipe(["lxb001"])
    #expect(
      report.plan.losses.contains {
        $0.key.object == .volume(ResidentApp.volume(of: "db", number: 1))
      })
    #expect(try app("db", bench).volume == ResidentApp.volume(of: "db", number: 1))
    #expect(
      warnings(report).contains { $0.contains("still shows \(Self.task)") && $0.contains(command) })
  }

  @Test func appRunsAgainAfterTheDisksOfItsDrainedAgentAreDeleted() throws {
    var bench = try running(DCOSVersion(2, 0, 6))
    try retireAgent(&bench)
    try #require(try app("db", bench).state == .waiting)
    try deleteDisks(bench).check()
    try expectOnlyDBHasANewVolume(bench)
  }

  @Test(arguments: versions)
  func appRunsAgainAfterAWipeErasesTheDiskThatAnInterruptedWipeKept(_ version: DCOSVersion) throws {
    let bench = try running(version)
    bench.kill(.rejoin("lxb001"), after: .remove)
    try bench.up().check()
    let report = try bench.wipe(["lxb001"])
    #expect(report.plan.losses.contains { $0.detail.contains("/db") })
    #expect(!warnings(report).contains { $0.contains("--wipe") })
    try expectOnlyDBHasANewVolume(bench)
  }

  @Test func deletingDisksWithVolumesThatThePlanCannotNamePrintsTheCommand() throws {
    var bench = try running()
    // A VM that is off cannot be asked for its volumes, and Mesos forgets it after 15 minutes.
    bench.cluster.powerOff(agent)
    try bench.idle(seconds: 900)
    try retireAgent(&bench)
    try bench.idle(seconds: 900)
    let report = try deleteDisks(bench)
    #expect(report.status == .success)
    #expect(try app("db", bench).volume == ResidentApp.volume(of: "db", number: 1))
    #expect(warnings(report).count { $0.hasPrefix("app /db ") && $0.contains(command) } == 1)
    #expect(!warnings(report).contains { $0.contains("other") })
  }

  @Test func volumeCreatedAfterThePlanIsNotReleased() throws {
    let bench = try running()
    var late = try app("db", bench)
    late = ResidentApp(
      name: "late", agentID: late.agentID, agent: agent, host: late.host, volume: "late#data#9")
    bench.cluster.change { $0.marathon.residents["late"] = late }
    let report = try bench.wipe(["lxb001"])
    try expectOnlyDBHasANewVolume(bench)
    #expect(try app("late", bench).volume == late.volume)
    #expect(warnings(report).contains { $0.contains("--wipe late.9`") })
  }

  @Test func instanceOnAnotherAgentIsNotReleasedForACopyOfItsVolume() throws {
    let bench = try running()
    bench.cluster.plant(.hasVolume(agent, ResidentApp.volume(of: "other", number: 2)))
    let report = try bench.wipe(["lxb001"])
    try expectOnlyDBHasANewVolume(bench)
    #expect(!warnings(report).contains { $0.contains("other") })
  }

  @Test(arguments: [2, 10_000])
  func wipeRetriesMarathonAndSucceedsWithAWarningIfItStaysDown(errors: Int) throws {
    let bench = try running()
    bench.cluster.change { $0.marathon.errors = Array(repeating: 503, count: errors) }
    let report = try bench.wipe(["lxb001"])
    #expect(report.status == .success)
    let isWarned = warnings(report).contains { $0.hasPrefix("/db ") && $0.contains("--wipe TASK") }
    #expect(isWarned == (errors > 2))
    #expect(try (app("db", bench).volume == ResidentApp.volume(of: "db", number: 1)) == isWarned)
  }

  @Test(arguments: [DCOSVersion(1, 11, 13), DCOSVersion(2, 0, 6)])
  func forcedWipeReleasesNothingAndPrintsTheCommand(_ version: DCOSVersion) throws {
    let bench = try running(version)
    let report = try bench.wipe(["lxb001"], force: true)
    #expect(report.status == .success)
    #expect(try app("db", bench).volume == ResidentApp.volume(of: "db", number: 1))
    #expect(warnings(report).count { $0.contains(command) } == 1)
  }

  @Test func appRunsAgainAfterAnAgentThatMesosHasForgottenIsWiped() throws {
    let bench = try running()
    let (id, address) = (try app("db", bench).agentID, try app("db", bench).host)
    bench.cluster.change {
      $0.ensemble.registered.removeAll { $0 == address }
      $0.ensemble.admitted[id] = nil
    }
    let report = try bench.wipe(["lxb001"])
    #expect(
      report.plan.losses.contains {
        $0.key.object == .volume(ResidentApp.volume(of: "db", number: 1))
      })
    try expectOnlyDBHasANewVolume(bench)
  }

  @Test func wipeOfTheWholeClusterSaysNothingOfItsApps() throws {
    let report = try running().wipe([], force: true)
    #expect(!warnings(report).contains { $0.contains("marathon") })
  }
}
