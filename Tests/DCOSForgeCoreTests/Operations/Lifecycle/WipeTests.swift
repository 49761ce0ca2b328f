import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct WipeTests {
  @Test func wipingTwoMastersAtOnceRequiresForce() throws {
    let bench = try Bench.installed()
    expectError(.refused, "this would take down 2 masters at once") {
      try bench.wipe(["lxzk01", "lxzk02"])
    }
    #expect(try bench.wipe(["lxzk01", "lxzk02"], force: true).status == .success)
    #expect(
      try bench.metadata("lxzk01").generation == 2 && bench.metadata("lxzk02").generation == 2)
    #expect(try bench.metadata("lxzk03").generation == 1)
  }

  /// `virt-clone` copies the dcosforge metadata along with the rest of the domain.
  @Test func wipeAndDestroyLeaveAClonedVMUntouched() throws {
    let bench = try Bench.installed(until: .machines)
    let copy = DomainRecord(
      name: "copy", uuid: "f0f0f0f0-0000-4000-8000-0000000000aa", state: .running,
      metadata: try bench.metadata("lxb001"))
    bench.cluster.plantForeign(domain: copy)
    #expect(try bench.wipe(["lxb001"]).status == .success)
    try bench.destroy()
    #expect(bench.cluster.state.domainRecords(on: "") == [copy])
  }

  @Test(arguments: 1...3) func upFinishesAKilledRemovalOfAnAgentAndKeepsItsDisk(_ point: Int) throws
  {
    var bench = try Bench.installed()
    bench.spec.nodes.removeAll { $0.name == Samples.name("lxb003") }
    let cluster = bench.cluster
    let wanted = bench.wanted
    let end = cluster.state.changes + point
    #expect(throws: Simulation.Failure.self) {
      try Simulated.up(
        on: cluster, wanted: wanted, killAtChanges: end, delegate: UnattendedDelegate())
    }
    try bench.up(yes: true)
    let volumes = bench.volumes
    #expect(volumes.contains(Samples.volumes("lxb002")[0]))
    #expect(volumes.contains(Samples.volumes("lxb003")[0]))
    #expect(cluster.state.domains.values.count == 6)
  }

  @Test func upKeepsTheVMOfAnAgentRemovedFromTheClusterFileWhenAnotherNodeFailsToBoot() throws {
    var bench = try Bench.installed()
    bench.spec.nodes.removeAll { $0.name == Samples.name("lxb003") }
    bench.cluster.plant(.neverBoots(Samples.name("lxb001")))
    bench.commitWipe(Samples.name("lxb001"))
    #expect(try bench.up(yes: true).status == .timeout)
    #expect(try bench.metadata("lxb003").generation == 1)
  }

  @Test func destroyFailsIfAnotherProcessDefinesADomainOfTheClusterMeanwhile() throws {
    let bench = try Bench.installed(until: .machines)
    let spec = bench.spec
    let own = bench.cluster.state.domainRecords(on: "")[0]
    _ = try Simulation.run(on: bench.cluster) { cluster in
      async let intruder: Void = {
        while !cluster.state.poolRecords(on: "").isEmpty {
          try await cluster.clock.sleep(for: .milliseconds(1))
        }
        cluster.plantForeign(domain: own)
      }()
      let error = await #expect(throws: ForgeError.self) {
        try await Destroy(spec, context: cluster.context()).run()
      }
      #expect(error?.observed == "domain \(own.name)")
      try await intruder
    }
  }

  @Test func vmRecreatedByAnotherRunAfterPlanningIsNotRemoved() throws {
    let bench = try Bench.installed()
    let node = Samples.name("lxb001")
    bench.commitWipe(node)
    let second = bench.wanted
    bench.ring.renew([node: 2])
    let third = bench.wanted
    let report = try Simulation.run(on: bench.cluster) { cluster in
      let context = cluster.context()
      let request = Request(.up(.machines(of: [node])))
      let fast = Workflow(request, third, context: context)
      return try await Workflow(request, second, context: context)
        .run(delegate: UnattendedDelegate(beforeRun: { try await fast.run().check() }))
    }.value
    #expect(report.status == .refused)
    let failures = report.records.compactMap(\.failure)
    #expect(failures.contains { $0.summary.contains("recreated") })
    #expect(try bench.metadata("lxb001").generation == 3)
  }

  /// An operator who confirms the plan, and powers off a VM while the prompt is open.
  private struct PowerCuttingOperator: RunDelegate {
    let cluster: SimulatedCluster
    let uuid: String

    func showRefusals(of plan: Plan) {}

    var isAttended: Bool { true }

    var isPreapproved: Bool { false }

    func show(_ losses: [Loss]) {}

    func confirm(_ plan: Plan) async throws(ForgeError) -> Approval {
      try await cluster.hypervisor.destroyDomain(uuid: uuid)
      return .confirmedAtPrompt
    }

    func commitNextGenerations(past generations: [NodeName: Int]) {}

    func nextKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
      throw ForgeError(.internalFault, "the wipe was committed")
    }

    func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
      throw ForgeError(.internalFault, "no keys to restore")
    }

    func supervise(_ run: @escaping Run) async throws -> RunReport { try await run { _ in } }
  }

  @Test func theTimeAtTheQuestionIsNoPartOfTheRun() throws {
    func elapsed(answeringAfter delay: Duration) throws -> Duration {
      let bench = try Bench.installed()
      let node = Samples.name("lxb001")
      let request = Request(.wipe([node], .machines(of: [node])))
      return try Simulation.run(on: bench.cluster) {
        [wanted = bench.wanted, ring = bench.ring] cluster in
        let delegate = UnattendedDelegate(
          ring: ring, answering: { try? await cluster.clock.sleep(for: delay) })
        return try await Workflow(request, wanted, context: cluster.context()).run(
          delegate: delegate
        ).elapsed
      }.value
    }
    #expect(
      try elapsed(answeringAfter: .seconds(3600)) < elapsed(answeringAfter: .zero) + .seconds(60))
  }

  @Test func aSummaryCallsNoNodeDoneWhileTheClusterIsNotHealthy() throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.componentFails(Samples.name("lxzk01"), .marathon))
    let lines = RunSummary(bench.spec, try bench.up()).lines
    #expect(
      lines.contains { $0.contains("not confirmed healthy") }
        && !lines.contains { $0.contains("done,") })
  }

  @Test func aSummaryCallsANodeUnchangedOnlyIfItsWipeWasStoppedBeforeAnyChange() throws {
    let bench = try Bench.installed()
    let whole = try bench.wipe(["lxb001"])
    func result(stoppedAt kind: StepKind, isRunning: Bool = false, isHeld: Bool = false) throws
      -> String
    {
      var report = whole
      report.losses = []
      if !isHeld { report.held = [] }
      let first = try #require(report.records.firstIndex { $0.step.id.kind == kind })
      for index in report.records.indices[first...] {
        let start = report.records[index].started
        report.records[index].outcome = .stopped
        report.records[index].ended = start + .seconds(isRunning && index == first ? 1 : 0)
      }
      return try #require(RunSummary(bench.spec, report).lines.first { $0.hasPrefix("lxb001") })
    }
    #expect(try result(stoppedAt: .drain).hasSuffix("stopped before drain, unchanged"))
    #expect(try result(stoppedAt: .drain, isRunning: true).hasSuffix("stopped during drain"))
    #expect(try result(stoppedAt: .drain, isHeld: true).hasSuffix("stopped before drain"))
    #expect(try result(stoppedAt: .machine).hasSuffix("stopped before machine"))
  }

  @Test func wipeWithoutAPromptConnectsToOtherAgentsOnlyOnce() throws {
    let bench = try Bench.installed()
    let before = bench.cluster.state.trace.count
    try bench.wipe(["lxb001"]).check()
    let logins = bench.cluster.state.trace.dropFirst(before).count {
      if case .connected(Samples.name("lxb002")) = $0.kind { true } else { false }
    }
    #expect(logins == 1)
  }

  @Test func wipeChecksTheQuorumAgainAfterTheOperatorConfirms() throws {
    let bench = try Bench.installed()
    let wanted = bench.wanted
    let master = bench.spec.nodes(.master)[0]
    let other = ClusterIdentity(bench.spec).domainUUID(Samples.name("lxzk02"))
    let error = try #require(throws: ForgeError.self) {
      try Simulation.run(on: bench.cluster) { cluster in
        try await Workflow(
          Request(.wipe([master.name], .machines(of: [master.name]))), wanted,
          context: cluster.context()
        ).run(
          delegate: PowerCuttingOperator(cluster: cluster, uuid: other))
      }
    }
    #expect(error.category == .refused)
  }

  @Test func wipeGivesAnAgentAFreshVMAndChangesNoOtherNode() throws {
    var bench = try Bench.installed()
    bench.usesLayer = false
    let old = try bench.node("lxb002")
    let touched = Locked<Set<String>>([])
    bench.cluster.observe { event, _ in
      switch event.kind {
      case .changed(let node, let what): touched.withLock { _ = $0.insert("\(node) \(what)") }
      case .uploaded(let node, _), .booting(let node), .powerOff(let node):
        touched.withLock { _ = $0.insert("\(node)") }
      default: break
      }
      return nil
    }
    let report = try bench.wipe(["lxb002"])
    #expect(report.status == .success)
    #expect(
      report.records.map(\.step.id.kind) == [
        .drain, .remove, .machine, .reachable, .markGone, .eraseDisks,
      ])
    let new = try bench.node("lxb002")
    #expect(new.dcos == .absent)
    #expect(new.hostKey != old.hostKey)
    #expect(new.address == old.address)
    #expect(try bench.metadata("lxb002").generation == 2)
    #expect(touched.withLock { $0 } == ["lxb002"])
    #expect(!bench.volumes.contains(Samples.volumes("lxb002")[0]))
    // The next `up` finishes the agent's wipe by reinstalling it, and changes no other node.
    let next = try bench.up()
    #expect(next.status == .success)
    #expect(Set(next.plan.steps.filter(\.changes).compactMap(\.id.node)) == [new.name])
  }

  /// A new leader would await the removed agent for ten minutes, so the old one marks it gone.
  @Test func agentIsMarkedGoneEvenIfTheMesosLeaderIsWipedInTheSameRun() throws {
    let bench = try Bench.installed()
    let order = record(bench)
    let leader = try #require(
      bench.cluster.state.nodes.first { $0.address == bench.cluster.state.ensemble.mesosLeader })
    let report = try bench.wipe([leader.name.description, "lxb002"], rejoins: true)
    try report.check()
    let removal = try #require(report.plan.steps.first { $0.id == StepID(.remove, leader.name) })
    #expect(removal.requires.contains(StepID(.drain, Samples.name("lxb002"))))
    #expect(order.withLock(\.self) == ["destroyed", "gone", "destroyed", "erased", "erased"])
  }

  private func record(_ bench: Bench) -> Locked<[String]> {
    let order = Locked<[String]>([])
    bench.cluster.observe { event, _ in
      switch event.kind {
      case .fault(.callRefused): order.withLock { $0.append("refused") }
      case .deregistered: order.withLock { $0.append("gone") }
      case .hypervisor("destroy-domain", _): order.withLock { $0.append("destroyed") }
      case .hypervisor("delete-volume", let name) where name.hasSuffix(".qcow2"):
        order.withLock { $0.append("erased") }
      default: break
      }
      return nil
    }
    return order
  }

  @Test func wipeRetriesMarkingAnAgentGoneWhenTheMesosLeaderRefuses() throws {
    let bench = try Bench.installed()
    bench.cluster.plant(.callRefused, .callRefused)
    let order = record(bench)
    try bench.wipe(["lxb001"]).check()
    #expect(order.withLock(\.self) == ["destroyed", "refused", "refused", "gone", "erased"])
  }

  @Test func wipeRetriesARefusedDrainRequestBeforeRemovingTheAgentsVM() throws {
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(2, 0, 0)
    let bench = try Bench.installed(spec)
    bench.cluster.plant(.callRefused, .callRefused)
    let order = record(bench)
    try bench.wipe(["lxb001"]).check()
    #expect(order.withLock(\.self) == ["refused", "refused", "destroyed", "gone", "erased"])
  }

  /// A new Mesos leader lists an agent only after the agent has reregistered with it.
  @Test(arguments: TestSize.sample(31...36 as ClosedRange<UInt64>))
  func wipeMarksAnAgentGoneRightAfterALeaderElection(seed: UInt64) throws {
    let bench = try Bench.installed(seed: seed)
    let order = record(bench)
    bench.cluster.change { $0.flap(round: $0.ensemble.round) }
    try bench.wipe(["lxb001"]).check()
    #expect(order.withLock(\.self) == ["destroyed", "gone", "erased"])
  }

  @Test func wipeMarksAnAgentGoneBeforeErasingItsDiskButSkipsThatWithForce() throws {
    let bench = try Bench.installed()
    let order = record(bench)
    try bench.wipe(["lxb001"], rejoins: true).check()
    #expect(order.withLock(\.self) == ["destroyed", "gone", "erased"])
    order.withLock { $0 = [] }
    try bench.wipe(["lxb001"], force: true).check()
    #expect(order.withLock(\.self) == ["destroyed", "erased"])
  }

  @Test func wipedMasterRejoinsTheEnsemble() throws {
    let bench = try Bench.installed()
    let report = try bench.wipe(["lxzk03"], rejoins: true)
    #expect(report.status == .success)
    #expect(try bench.node("lxzk03").dcos == .installed(.master))
    #expect(try !bench.up().plan.hasChanges)
  }

  private func refusal(_ bench: Bench, _ names: [String]) throws -> ForgeError? {
    let before = bench.cluster.state.changes
    do {
      _ = try bench.wipe(names)
    } catch let error as ForgeError {
      #expect(error.category == .refused)
      #expect(bench.cluster.state.changes == before)
      return error
    }
    return nil
  }

  @Test func wipingTwoMastersIsRefusedWithAdviceToWipeTheLeaderLast() throws {
    let bench = try Bench.installed()
    let leader = try #require(bench.cluster.state.ensemble.leader)
    let names = bench.spec.nodes(.master).map(\.name.description)
    let last = try #require(bench.spec.nodes(.master).first { $0.address == leader }).name
    let pair = [last.description] + names.filter { $0 != last.description }.prefix(1)
    let error = try #require(try refusal(bench, pair))
    #expect(error.advice.contains("wipe \(pair[1]) --rejoin && dcosforge wipe \(last) --rejoin"))
    #expect(try refusal(bench, names)?.advice.contains("wipe --all") == true)
  }

  @Test func secondMasterCannotBeWipedUntilTheFirstHasRejoined() throws {
    let bench = try Bench.installed()
    #expect(try bench.wipe(["lxzk01"]).status == .success)
    let error = try #require(try refusal(bench, ["lxzk02"]))
    #expect(error.observed.contains("1 of 3 masters are verified"))
    #expect(error.observed.contains("lxzk01"))
    // The master that is already out of the ensemble may be wiped again.
    #expect(try bench.wipe(["lxzk01"], rejoins: true).status == .success)
    #expect(try bench.wipe(["lxzk02"], rejoins: true).status == .success)
  }

  @Test func wipeRefusesAHealthyMasterWhileAnotherIsUnreachableButAllowsTheUnreachableOne() throws {
    let bench = try Bench.installed()
    bench.cluster.powerOff(Samples.name("lxzk02"))
    // Wait for an election, because the powered-off master may have been the leader.
    _ = try Simulation.run(on: bench.cluster) { try await $0.clock.sleep(for: .seconds(120)) }
    #expect(try refusal(bench, ["lxzk01"]) != nil)
    #expect(try refusal(bench, ["lxzk02"]) == nil)
  }

  @Test func mastersCanBeWipedTogetherBeforeDCOSIsInstalled() throws {
    let bench = try Bench.installed(until: .prerequisites)
    #expect(try bench.wipe(["lxzk01", "lxzk02"]).status == .success)
    #expect(try bench.up().status == .success)
  }

  /// A master's wipe is recorded as started while the cluster is healthy, and the process is then
  /// killed. Another master goes down before the next `up` resumes the wipe.
  @Test func resumedMasterWipeWaitsUntilTheOtherMastersHaveAQuorum() throws {
    let bench = try Bench.installed()
    bench.commitWipe(Samples.name("lxzk01"))
    let going = bench.spec.nodes[1].address
    let down = ClusterIdentity(bench.spec).domainUUID(Samples.name("lxzk02"))
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await cluster.hypervisor.destroyDomain(uuid: down)
    }
    bench.cluster.observe { event, world in
      guard case .hypervisor("destroy-domain", "dcos_gsi-lxzk01") = event.kind else { return nil }
      let left = world.ensemble.members.filter { $0 != going }.filter { address in
        world.nodes.contains { $0.address == address && $0.runsZooKeeper }
      }
      return left.count >= 2 ? nil : "the quorum is lost by our own action"
    }
    #expect(try bench.up().status == .success)
    #expect(try bench.metadata("lxzk01").generation == 2)
  }

  @Test func wipeAllReinstallsEveryNode() throws {
    let bench = try Bench.installed()
    #expect(try bench.wipe([], rejoins: true).status == .success)
    for node in bench.spec.nodes {
      #expect(try bench.metadata(node.name.description).generation == 2)
    }
    #expect(try !bench.up().plan.hasChanges)
  }
}
