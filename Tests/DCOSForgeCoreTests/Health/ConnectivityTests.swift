import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct ConnectivityTests {
  private let masters = ["lxzk01", "lxzk02", "lxzk03"]
  private let agents = ["lxb001", "lxb002", "lxb003"]

  @Test func statusForBlockedTrafficNamesTheTargetNodesThePortAndTheConsequence() {
    var sample = HealthSample()
    for master in masters { sample.block(master, agents, [5051], error: "Invalid argument") }
    #expect(
      sample.health.summary == "degraded: connectivity on lxzk01: cannot reach lxb00[1-3] on TCP "
        + "5051 (blackhole route): no task can start there")
    #expect(sample.check(.connectivity, on: "lxzk02")?.state == .warn)
  }

  @Test(arguments: [("lxzk01", HealthState.fail), ("lxzk02", .warn), ("lxb002", .warn)])
  func lostLargePacketsAreBlamedOnMTUAndAreAFailureOnTheLeaderButAWarningElsewhere(
    source: String, state: HealthState
  ) {
    var sample = HealthSample()
    sample.loseLargePackets(from: source, to: "lxb001")
    let check = sample.check(.connectivity, on: source)
    #expect(check?.state == state)
    #expect(
      check?.evidence.hasPrefix(
        "small packets pass to and from lxb001, but large ones do not: the path's MTU is below "
          + "the node's 1500") == true)
  }

  @Test func failedMasterServiceOutranksBlockedPathToAnAgentAsRootCause() {
    var sample = HealthSample()
    sample.block("lxzk01", ["lxb001"], [5051])
    sample.change("lxzk02") { $0.units["dcos-marathon.service"]?.active = "inactive" }
    #expect(sample.health.firstCause?.description == "marathon on lxzk02")
  }

  @Test func restartIsRefusedForAMasterThatBlockedTrafficWouldKeepFromRejoining() {
    var sample = HealthSample()
    sample.block("lxzk02", masters, [3888])
    let spec = Samples.spec
    let master = Samples.name("lxzk02")
    let quorum = QuorumGuard(spec.nodes(.master), health: sample.health)
    #expect(quorum.refusal(stopping: [master], of: spec) == nil)
    #expect(quorum.refusal(restarting: master, of: spec) != nil)
    #expect(quorum.refusal(wiping: [master], of: spec) != nil)
    #expect(quorum.blocker(upgrading: master) != nil)
  }

  @Test func zooKeeperNotListeningOnItsElectionPortIsReportedAsASinglePointOfFailure() {
    var sample = HealthSample()
    for (master, port) in zip(masters, [3888, 2181, 3888]) {
      sample.change(master) {
        $0.listeners = ["LISTEN 0 50 *:\(port) *:*"].compactMap { .init($0) }
      }
      sample.block(master, ["lxzk02"], [3888], error: "Connection refused")
    }
    let reason = sample.health.singlePointOfFailure(of: Samples.spec)
    #expect(reason?.contains("lxzk02: ZooKeeper does not listen") == true)
  }

  @Test func blockedZooKeeperElectionPortsAreReportedAsOneWarningAndASinglePointOfFailure() {
    var sample = HealthSample()
    #expect(sample.health.singlePointOfFailure(of: Samples.spec) == nil)
    for master in masters { sample.block(master, masters, [3888]) }
    #expect(sample.health.summary == "healthy, with warnings: connectivity")
    #expect(Set(sample.health.risks.map(\.evidence)).count == 1)
    let ignoring = ClusterHealth(
      sample.seen, nodes: sample.nodes, version: sample.version, ignoring: ["connectivity"])
    #expect(ignoring.summary == "healthy, ignoring connectivity")
    let reason = ignoring.singlePointOfFailure(of: Samples.spec)
    #expect(reason?.contains("lxzk02 cannot reach lxzk03 on TCP 3888") == true)
  }

  @Test func blockedElectionPortIsRootCauseWhenZooKeeperIsOutsideTheQuorum() {
    var sample = HealthSample()
    sample.change("lxzk02") { $0.zooKeeper = .notServing }
    sample.block("lxzk02", ["lxzk01"], [2888, 3888])
    #expect(sample.health.firstCause?.description == "connectivity on lxzk02")
    #expect(sample.check(.exhibitor, on: "lxzk02")?.waitsOn == sample.health.firstCause)
  }

  @Test(arguments: [(1, HealthState.warn), (2, .fail)])
  func connectivityCheckFailsOnlyWhenANodeCanReachNoneOfItsPeers(peers: Int, state: HealthState) {
    var sample = HealthSample()
    sample.block("lxzk01", masters.suffix(peers), [5050])
    sample.block("lxb001", agents.suffix(peers), [5051, 62501])
    #expect(sample.check(.connectivity, on: "lxzk01")?.state == state)
    #expect(sample.check(.connectivity, on: "lxb001")?.state == state)
  }

  @Test(arguments: [
    ("Connection refused", "LISTEN 0 50 [::]:3888 [::]:*", HealthState.warn),
    ("Connection refused", "LISTEN 0 50 ::ffff:10.1.1.50:3888 :::*", .warn),
    ("Connection refused", "LISTEN 0 50 127.0.0.1:3888 *:*", .ok),
    ("", "LISTEN 51 50 *:3888 *:*", .warn), ("Too many open files", "LISTEN 0 50 *:3888 *:*", .ok),
  ])
  func failedProbeBetweenNodesGivesAWarningOnlyWhenTheNetworkCausedTheFailure(
    error: String, socket: String, state: HealthState
  ) throws {
    var sample = HealthSample()
    let listener = try #require(HealthReport.Listener(socket[...]))
    sample.change("lxzk02") { $0.listeners = [listener] }
    sample.block("lxzk01", ["lxzk02"], [3888], error: error)
    #expect(sample.check(.connectivity, on: "lxzk01")?.state == state)
  }

  @Test(arguments: [(70, HealthState.ok), (200, .warn)])
  func refusedConnectionIsIgnoredIfTheServiceStartedAfterTheProbe(age: Int, state: HealthState) {
    var sample = HealthSample()
    sample.block("lxb001", ["lxzk02"], [5050], error: "Connection refused")
    sample.change("lxzk02") { report in
      report.listeners = ["LISTEN 0 50 *:5050 *:*"].compactMap { .init($0) }
      report.ages["dcos-mesos-master.service"] = Int64(age)
      report.time?.ended = 43_000
    }
    #expect(sample.check(.connectivity, on: "lxb001")?.state == state)
  }

  @Test func hungServiceIsNotReportedAsABlockedPath() {
    var sample = HealthSample()
    sample.block("lxzk01", ["lxzk02"], [3888])
    sample.change("lxzk02") { report in
      report.listeners = ["LISTEN 51 50 *:3888 *:*"].compactMap { .init($0) }
      report.zooKeeper = .hanging
    }
    #expect(sample.check(.connectivity, on: "lxzk01")?.state == .ok)
  }

  @Test func blockedTrafficIsBlamedOnTheTargetNodeIfItIsDownOrHasAFirewallRule() {
    var sample = HealthSample()
    sample.block("lxzk01", ["lxb001"], [5051])
    sample.change("lxb001") { $0.filter?.text += "-A INPUT -p tcp --dport 5051 -j DROP\n" }
    #expect(sample.health.firstCause?.description == "firewall on lxb001")
    sample.kill("lxb001")
    #expect(sample.check(.connectivity, on: "lxzk01")?.state == .ok)
  }

  @Test func eachNodeProbesALimitedNumberOfPeersAndRotatesThroughAllAgents() {
    #expect(PathPlan(Samples.spec, hour: 0).sampling == nil)
    let spec = Samples.cluster(of: 106)
    let plans = (7..<11).map { PathPlan(spec, hour: $0) }
    let incoming = Dictionary(grouping: plans[0].targets.values.joined(), by: \.address)
    #expect(incoming.values.allSatisfy { $0.count <= 37 })
    #expect(plans[0].targets.values.allSatisfy { $0.count <= 37 })
    #expect(plans[0].sampling?.contains("32 of 100 agents") == true)
    let probed = plans.flatMap { $0.targets[spec.nodes(.master)[0].name] ?? [] }
    #expect(Set(probed.map(\.address)).count == spec.nodes.count - 1)
  }
}
