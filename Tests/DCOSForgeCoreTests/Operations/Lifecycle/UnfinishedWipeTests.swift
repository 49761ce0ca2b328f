import ForgeEvents
import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeLibvirtXML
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

/// Tests of when a wipe takes hold, and what it leaves when it is stopped. `RandomOperatorTests`
/// tries the commands that may follow.
@Suite(.limited(.cpu)) struct UnfinishedWipeTests {
  /// A cluster of DC/OS 2.2, which drains agents, in which lxb001 has a data disk.
  private static let draining: ClusterSpec = {
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(2, 2, 1)
    spec.nodes[4].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(2))]
    return spec
  }()

  private func installed(draining: Bool = false) throws -> Bench {
    try .withoutLayers(draining ? Self.draining : Samples.spec)
  }

  // MARK: taking hold

  @Test(arguments: ["lxb002", "lxzk02"]) func killedWipeLeavesNoClaimOnAVMThatStillRuns(
    name: String
  ) throws {
    let start = try installed(draining: true).cluster.state.changes
    var spared = 0
    for point in start + 1...start + 10 {
      let bench = try installed(draining: true)
      let old = try bench.node(name)
      #expect(throws: Simulation.Failure.self) {
        try bench.wipe([name], rejoins: true, killAtChanges: point)
      }
      guard bench.cluster.state.machines[old.disk]?.isUp == true else {
        // A power cut is all that the first change to the VM amounts to.
        #expect(try bench.keptData().wipes == [])
        try bench.up(yes: true).check()
        #expect(try bench.node(name).disk == old.disk)
        break
      }
      spared += 1
      try bench.repair()
      #expect(try bench.node(name).boots == old.boots)
      #expect(bench.cluster.state.ensemble.drained == [])
    }
    #expect(spared > 0 || name == "lxzk02")
  }

  @Test(arguments: [true, false])
  func ctrlCAfterTheDrainReturnsTheAgentToService(keepsDataDisks: Bool) throws {
    let bench = try installed(draining: true)
    let agent = Samples.name("lxb001")
    let old = try bench.node("lxb001")
    let stop = StopSignal()
    bench.cluster.observe { event, _ in
      if case .changed(agent, "drained") = event.kind { stop.raise() }
      return nil
    }
    let report = try bench.run(
      keepsDataDisks ? .systemDiskWipe([agent]) : .rejoin("lxb001"), stop: stop)
    #expect(report.status == .interrupted)
    #expect(bench.cluster.state.ensemble.drained == [])
    #expect(try bench.metadata("lxb001").hasNoPendingWork)
    #expect(try bench.up(yes: true).plan.hasChanges == false)
    #expect(try bench.node("lxb001").boots == old.boots)
  }

  @Test func ctrlCLetsMarkGoneFinishOnceMesosHasGotTheCall() throws {
    let bench = try installed(draining: true)
    let stop = StopSignal()
    let events = EventLog { event in
      if case .stepProgress(let step, _, _) = event.kind, step.kind == .markGone { stop.raise() }
    }
    let report = try bench.run(.rejoin("lxb002"), stop: stop, events: events)
    #expect(report.status == .interrupted)
    #expect(report.records.first { $0.step.id.kind == .markGone }?.outcome.isGood == true)
  }

  @Test func wipeOfOneAgentLeavesTheUnfinishedWipeOfAnotherAlone() throws {
    let bench = try installed(draining: true)
    bench.kill(.rejoin("lxb001"), after: .reachable)
    let report = try bench.wipe(["lxb002"], rejoins: true)
    #expect(report.status == .success)
    #expect(report.plan.warnings.contains { $0.hasPrefix("lxb001 has an unfinished wipe") })
    #expect(try bench.node("lxb001").dcos == .absent)
  }

  @Test func wipeIsRefusedIfItWouldReplaceAMasterThatItDoesNotName() throws {
    let bench = try installed()
    bench.commitWipe(Samples.name("lxzk03"))
    let error = try #require(throws: ForgeError.self) { try bench.wipe(["lxb001"], rejoins: true) }
    #expect(error.subject == "lxzk03")
    #expect(error.summary == "would have to be replaced too, but this wipe does not name it")
  }

  @Test func wipeTakesItsMastersTogetherAndAfterItsAgents() throws {
    let start = try installed().cluster.state.changes
    var counts: Set<Int> = []
    for point in stride(from: start + 2, through: start + 44, by: 3) {
      let bench = try installed()
      #expect(throws: Simulation.Failure.self) { try bench.wipe([], killAtChanges: point) }
      let taken = bench.spec.members.filter { bench.ring.all.hosts[$0.name]?.generation == 2 }
      let masters = taken.count { $0.role == .master }
      counts.insert(masters)
      #expect(masters == 0 || taken == bench.spec.members, "killed at \(point - start)")
    }
    #expect(counts == [0, 3])
  }

  @Test func agentThatIsWipedWithTheLeadingMasterDoesNotWaitForTheNextLeader() throws {
    let bench = try installed(draining: true)
    let leader = try #require(bench.cluster.read { $0.ensemble.mesosLeader.flatMap($0.name) })
    let report = try bench.wipe(["\(leader)", "lxb002"], rejoins: true)
    #expect(report.status == .success)
    let marking = try #require(report.records.first { $0.step.id.kind == .markGone })
    let removal = try #require(report.records.first { $0.step.id == StepID(.remove, leader) })
    #expect(marking.ended <= removal.started)
    #expect(marking.ended - marking.started < .seconds(30))
  }

  /// Before DC/OS 2.0, Mesos does not end the tasks of an agent that has become unreachable.
  @Test(arguments: [true, false])
  func agentThatInstallsItsOwnPrerequisitesIsMarkedGoneFirstOnlyBeforeVersionTwo(draining: Bool)
    throws
  {
    let plan = try installed(draining: draining).plan(
      Request(.rejoin("lxb002"), usesPreparedLayer: false))
    let marking = try #require(plan.steps.first { $0.id.kind == .markGone })
    #expect(marking.requires.contains { $0.kind == .preflight } == draining)
  }

  // MARK: finishing

  @Test(arguments: [StepKind.drain, .remove, .reachable, .health])
  func wipeRunAgainAfterAKillErasesTheNodesOldDisks(after step: StepKind) throws {
    let bench = try installed()
    let disk = try bench.node("lxb001").disk
    bench.kill(.rejoin("lxb001"), after: step)
    #expect(bench.oldDisks(of: "lxb001") == [disk.fileName])
    try bench.wipe(["lxb001"], rejoins: true).check()
    #expect(bench.volumes.count { $0.hasPrefix("lxb001") && $0.hasSuffix(".qcow2") } == 1)
    #expect(try bench.keptData().wipes == [])
  }

  @Test func upFinishesAWipeRecordedByAnEarlierReleaseWithoutErasingDisks() throws {
    let bench = try installed()
    let stored = DomainXML.metadataXML(try bench.metadata("lxb001"))
      .replacing(" answered=", with: #" pending="wipe" answered="#)
    bench.changeDomain("lxb001") { $0.metadata = DomainXML.metadata(in: stored) }
    bench.ring.renew([Samples.name("lxb001"): 1])
    try bench.up().check()
    #expect(try bench.metadata("lxb001").generation == 2)
    #expect(bench.oldDisks(of: "lxb001").count == 1)
    #expect(try bench.keptData().wipes.map(\.progress) == [.reinstalled])
  }

  @Test(arguments: [true, false])
  func wipeDoesNotEmptyAnAgentThatHasPersistentVolumes(hasVolume: Bool) throws {
    let bench = try installed(draining: true)
    if hasVolume { bench.cluster.plant(.hasVolume(Samples.name("lxb001"), "db#data#1")) }
    bench.kill(.rejoin("lxb001"), after: .drain)
    #expect(bench.cluster.state.isEmptied(bench.spec.nodes[4].address) == !hasVolume)
  }

  @Test func wipeRunsSyncOnTheOldVMBeforePoweringItOff() throws {
    let bench = try installed()
    let commands = Locked<[any NodeTask]>([])
    bench.cluster.observe { event, _ in
      if case .taskStarted(_, let task) = event.kind { commands.withLock { $0.append(task) } }
      return nil
    }
    bench.kill(.rejoin("lxb001"), after: .remove)
    #expect(commands.withLock { $0.contains { ($0 as? ShellRequest)?.command == "sync" } })
  }

  @Test func planWarnsThatOldDisksAreErasedBeforeNewOnesAreCreatedWhenThePoolIsFull() throws {
    var observed = Samples.complete()
    observed.only.poolContents?.available = .mebibytes(100)
    let plan = Samples.plan(.rejoin("lxb001"), on: observed)
    #expect(plan.warnings.contains { $0.contains("the old ones are erased first") })
    #expect(plan.steps.filter { !$0.erasedDisks.isEmpty }.map(\.id.kind) == [.remove])
    let roomy = Samples.plan(.rejoin("lxb001"), on: Samples.complete())
    #expect(!Consent(to: roomy.losses, and: .allButErasures).covers(plan.losses))
    let gone = plan.steps.filter { $0.losses.contains { $0.key.kind == .markGone } }
    #expect(gone.map(\.id.kind) == [.remove])
  }

  // MARK: masters

  @Test func wipeKeepsAMastersOldDiskIfAnotherMasterFailsMeanwhile() throws {
    let bench = try installed()
    let wanted = bench.wanted
    let ring = bench.ring
    let cluster = bench.cluster
    let events = EventLog { event in
      guard case .stepFinished(let step, _) = event.kind, step.kind == .remove else { return }
      cluster.powerOff(Samples.name("lxzk02"))
    }
    let master = [Samples.name("lxzk01")]
    let report = try Simulation.run(on: cluster) { cluster in
      try await Workflow(
        Request(.wipe(master, .machines(of: master))), wanted, context: cluster.context(events)
      ).run(delegate: UnattendedDelegate(ring: ring))
    }.value
    #expect(report.status == .refused)
    #expect(bench.oldDisks(of: "lxzk01").count == 1)
  }

  @Test func upAdvisesUndoingAWipeWhenAllOtherMastersHaveLostTheirDisks() throws {
    let bench = try installed()
    bench.commitWipe(Samples.name("lxzk01"))
    for name in ["lxzk02", "lxzk03"] {
      bench.cluster.loseDisks(of: Samples.name(name), keepingDomain: true)
    }
    let error = try #require(throws: ForgeError.self) { try bench.up() }
    #expect(error.next.map(\.line) == ["dcosforge wipe lxzk01 --undo"])
  }

  @Test func statusExplainsTheHostKeyOfAnOldVMThatAWipeHasLeftRunning() throws {
    let bench = try installed()
    bench.commitWipe(Samples.name("lxb001"))
    let causes = try Dictionary(
      uniqueKeysWithValues: bench.keptData().wipes.map { ($0.node, $0.error) })
    let wanted = bench.wanted
    let health = try Simulation.run(on: bench.cluster) { cluster in
      var context = cluster.context()
      context.shell = KeyCheckingShell(cluster.shell) { causes }
      return await Status(wanted.spec, keys: wanted.keys, context: context).read()
    }.value
    let text = StatusText(bench.spec, health).lines.joined(separator: "\n")
    #expect(text.contains("dcosforge up"))
    #expect(text.contains("dcosforge wipe lxb001 --undo"))
    #expect(!text.contains("host key"))
    #expect(StatusRecord(bench.spec, health, at: 0).unfinishedWipes == ["lxb001"])
  }

  @Test func statusScansNoPoolAfterAFinishedWipe() throws {
    let bench = try installed()
    try bench.wipe(["lxb001"], rejoins: true).check()
    let scans = bench.cluster.state.calls["pool-contents"]
    #expect(try bench.keptData().wipes == [])
    #expect(bench.cluster.state.calls["pool-contents"] == scans)
  }

  // MARK: --keep-data-disks

  @Test func systemDiskWipeKilledBeforeErasingNeedsConfirmationAndCanBeUndone() throws {
    func systemDiskWipe(killAt point: Int?) throws -> Bench {
      let bench = try installed(draining: true)
      let wanted = bench.wanted
      _ = try? Simulation.run(on: bench.cluster, killAtChanges: point) { cluster in
        try await Workflow(
          Request(.systemDiskWipe([Samples.name("lxb001")])), wanted,
          context: cluster.context(of: wanted.spec)
        ).run()
      }
      return bench
    }
    let start = try installed(draining: true).cluster.state.changes
    var interrupted: [Bench] = []
    for point in start + 1...start + 20 {
      let bench = try systemDiskWipe(killAt: point)
      if bench.objects(of: "delete-volume").contains(where: { $0.hasSuffix(".qcow2") }) { break }
      if try bench.metadata("lxb001").isWipingSystemDisk { interrupted.append(bench) }
    }
    #expect(interrupted.count > 3)
    for bench in TestSize.sample(interrupted) + interrupted.suffix(1)
    where try bench.metadata("lxb001").isWipingSystemDisk {
      #expect(try bench.plan().needsConfirmation)
      try bench.undoWipe(["lxb001"]).check()
      // Only the step that synchronizes the clock may make a change, because the VM has just
      // booted.
      #expect(try bench.up().plan.steps.allSatisfy { !$0.changes || $0.id.kind == .time })
      #expect(try bench.metadata("lxb001").hasNoPendingWork)
      #expect(!bench.objects(of: "delete-volume").contains { $0.hasSuffix(".qcow2") })
    }
  }
}
