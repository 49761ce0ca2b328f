import ForgeSupport
import Testing

@testable import ForgeEngine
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

/// Tests of `restart --run` and `--check`.
@Suite(.limited(.cpu)) struct PatchTests {
  private let bench: Bench

  init() throws { bench = try .installed(on: DCOSVersion(2, 2, 1)) }

  private func patch(run: String? = "true", check: String? = nil) -> Request {
    Request(.power(.restart, bench.spec.nodes.map(\.name)), patch: Patch(run: run, check: check))
  }

  private var rebooted: [String] { bench.objects(of: "shut-down-domain") }

  @Test func commandRunsOnEachEmptiedNodeBeforeItsRebootAndTheCheckAfterIt() throws {
    try bench.deploy("web", on: [0, 1])
    let log = Locked<[String]>([])
    bench.cluster.observe { event, world in
      if case .booting(let node) = event.kind { log.withLock { $0.append("\(node) boot") } }
      guard case .taskStarted(let node, let command as OperatorCommandLine) = event.kind else {
        return nil
      }
      log.withLock { $0.append("\(node) \(command.line)") }
      let isBusy = world.marathon.replicated["web"]?.replicas.contains {
        world.runs($0) && world.name(at: $0.address) == node
      }
      return command.line == "update" && isBusy == true ? "\(node) is not empty" : nil
    }
    try bench.run(patch(run: "update", check: "test")).check()
    let each = rebooted.flatMap { ["\($0) update", "\($0) boot", "\($0) test"] }
    #expect(log.withLock(\.self) == ["lxcm02 test"] + each && rebooted.count == 7)
    #expect(bench.fewestServing("web") == 1)
  }

  @Test func failingCommandEndsTheRunBeforeTheRebootAndShowsItsOutput() throws {
    let report = try bench.run(patch(run: "fail on lxb002"))
    #expect(report.status == .step && report.firstFailure?.observed == "no mirror")
    #expect(rebooted.last == "lxb001" && bench.closedAgents == [])
    #expect(try bench.node("lxb003").startedPrograms.isEmpty)
  }

  @Test func failingCommandStopsTheAgentsOfItsBatchThatStillWait() throws {
    var bench = bench
    bench.spec.parallel.upgradePercent = 100
    try bench.deploy("db", on: [1, 2]) { $0.isResident = true }
    let request = Request(
      .power(.restart, bench.agents), patch: Patch(run: "fail on lxb002 lxb003"))
    #expect(try bench.run(request).status == .step && bench.closedAgents == [])
    #expect(
      try (bench.node("lxb002").startedPrograms + bench.node("lxb003").startedPrograms).count == 1)
  }

  @Test(arguments: ["lxcm02": 0, "lxb001": 5]) func failingCheckEndsTheRun(node: String, count: Int)
    throws
  {
    let report = try bench.run(patch(run: nil, check: "fail on \(node)"))
    #expect(report.firstFailure?.summary == "the command of --check exited with status 1")
    #expect(rebooted.count == count)
  }

  @Test func repeatedRunSkipsTheNodesThatAreDoneUntilItHasFinished() throws {
    #expect(try bench.run(patch(check: "fail on lxb002")).status == .step)
    #expect(try bench.plan(patch(run: "other")).steps.count { $0.id.kind == .restart } == 7)
    try bench.run(patch()).check()
    #expect(rebooted.dropFirst(5) == ["lxb002", "lxb003"], "lxb002 needs no second reboot")
    #expect(try bench.plan(patch()).steps.count { $0.id.kind == .restart } == 7)
  }

  @Test func recordOfAnAbandonedRunExpires() throws {
    let metadata = { (time: Int64) in
      var metadata = try bench.metadata("lxb001")
      metadata.record(.patchBegun(Samples.must(Patch(run: "true").record(at: time))))
      metadata.record(.patched)
      return metadata
    }
    #expect(try Patch(run: "true").isDone(on: metadata(0), at: 23 * 3600))
    #expect(try !Patch(run: "true").isDone(on: metadata(0), at: 25 * 3600))
  }

  @Test func mesosLeaderRestartsLastEvenIfAnotherMasterLeadsZooKeeper() throws {
    let ensemble = bench.cluster.state.ensemble
    let follower = try #require(ensemble.serving.first { $0 != ensemble.leader })
    bench.cluster.change { $0.ensemble.mesosLeader = follower }
    let masters = bench.spec.nodes(.master)
    let plan = try bench.plan(Request(.power(.restart, masters.map(\.name))))
    let last = plan.steps.last { $0.id.kind == .restart }?.id.node
    #expect(last == masters.first { $0.address == follower }?.name)
  }
}
