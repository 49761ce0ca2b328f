import ForgeEvents
import Testing

@testable import DCOSForgeCore
@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeSimulation
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated

/// These tests check that only an explicit `wipe` erases disks, and that a wipe can be undone until
/// it has erased them.
@Suite(.limited(.cpu)) struct UnfinishedWipeTests {
  /// This cluster runs DC/OS 2.2, which drains agents.
  ///
  /// Agent lxb001 has a data disk.
  private static let draining: ClusterSpec = {
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(2, 2, 1)
    spec.nodes[4].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(2))]
    return spec
  }()

  private func installed(draining: Bool = false) throws -> Bench {
    var bench = try Bench.installed(draining ? Self.draining : Samples.spec)
    bench.usesLayer = false
    return bench
  }

  private func oldDisks(of name: String, _ bench: Bench) -> [String] {
    bench.volumes.filter { $0.hasPrefix("\(name)-1-") && $0.hasSuffix(".qcow2") }
  }

  /// Runs `action`, and kills the run as soon as a step of the given kind finishes.
  private func kill(
    _ action: Request.Action, on bench: Bench, after: StepKind
  ) {
    let wanted = bench.wanted
    let ring = bench.ring
    let cluster = bench.cluster
    let events = EventLog { event in
      if case .stepFinished(let step, _) = event.kind, step.kind == after { cluster.killRun() }
    }
    #expect(throws: Simulation.Failure.self) {
      try Simulation.run(on: cluster) { cluster in
        try await Workflow(
          Request(action, usesPreparedLayer: false), wanted,
          context: cluster.context(events, of: wanted.spec)
        ).run(delegate: UnattendedDelegate(ring: ring))
      }
    }
  }

  private func wipe(_ name: String) -> Request.Action {
    .wipe([Samples.name(name)], .cluster(until: .health))
  }

  private func unfinishedWipes(_ bench: Bench) throws -> [UnfinishedWipe] {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) { cluster in
      let context = cluster.context(of: wanted.spec)
      let vms = ClusterIdentity(wanted.spec).owned(among: try await context.hypervisors.domains())
      return await UnfinishedWipe.read(
        wanted.spec, keys: wanted.keys, vms: vms, context: context, listsPools: true)
    }.value
  }

  // MARK: every kill point

  enum NextCommand: CaseIterable, Sendable { case undo, up, repair }

  @Test(arguments: [("lxb001", false), ("lxb001", true), ("lxzk02", false)], NextCommand.allCases)
  func afterAKilledWipeOtherCommandsEraseNoDisksAndWipeUndoSucceeds(
    wiped: (name: String, draining: Bool), next: NextCommand
  ) throws {
    let name = wiped.name
    let reference = try installed(draining: wiped.draining)
    let start = reference.cluster.state.changes
    let old = try reference.node(name)
    try reference.wipe([name], rejoins: true).check()
    #expect(oldDisks(of: name, reference) == [])
    var pointsWithoutAdvice = 0
    for point in TestSize.sample(start + 1...reference.cluster.state.changes) {
      let bench = try installed(draining: wiped.draining)
      #expect(throws: Simulation.Failure.self) {
        try bench.wipe([name], rejoins: true, killAtChanges: point)
      }
      let left = oldDisks(of: name, bench)
      let wasGone = bench.cluster.state.machines[old.disk]?.isGone
      let wanted = bench.wanted
      let ring = bench.ring
      switch next {
      case .undo: break
      case .up: try bench.up().check()
      case .repair:
        // `repair` may refuse, for example while the new VM is still booting.
        try Simulation.run(on: bench.cluster) { cluster in
          _ = try? await Repair(wanted, context: cluster.context(of: wanted.spec))
            .run(delegate: UnattendedDelegate(yes: false, ring: ring))
        }.value
      }
      #expect(oldDisks(of: name, bench) == left, "killed at \(point - start)")
      #expect(bench.cluster.state.machines[old.disk]?.isGone == wasGone)
      guard left.contains(old.disk.fileName) else { continue }
      let advice = try unfinishedWipes(bench).flatMap(\.error.next).map(\.command)
      // The wipe may be killed after it deletes the old metadata volume and before it creates the
      // new one, because libvirt cannot replace a volume atomically.
      let metadataVolume = ClusterIdentity(bench.spec).volumes(of: old.name, generation: 1)
        .metadataVolume
      let hasMetadata = bench.volumes.contains(metadataVolume)
      #expect(
        advice.first == "dcosforge wipe \(name) --undo" || !hasMetadata,
        "killed at \(point - start)")
      pointsWithoutAdvice += advice.isEmpty ? 1 : 0
      let report = try bench.undoWipe([name])
      #expect(report.status == .success, "killed at \(point - start)")
      #expect(try bench.node(name).disk == old.disk, "killed at \(point - start)")
      #expect(try unfinishedWipes(bench) == [])
      #expect(try !bench.metadata(name).pending.contains(.installation) || !hasMetadata)
      if wasGone == true {
        #expect(report.plan.warnings.contains { $0.contains("was marked gone") })
      } else {
        #expect(try bench.up().status == .success, "killed at \(point - start)")
        #expect(try bench.node(name).agentNumber == old.agentNumber)
      }
    }
    #expect(pointsWithoutAdvice <= 1)
  }

  @Test(arguments: [(StepKind.remove, false), (.markGone, true)])
  func adviceToUndoAWipeSaysWhetherMesosWillRefuseTheAgent(after step: StepKind, isRefused: Bool)
    throws
  {
    let bench = try installed()
    kill(wipe("lxb001"), on: bench, after: step)
    let undo = try #require(try unfinishedWipes(bench).first?.error.next.first)
    #expect(undo.command == "dcosforge wipe lxb001 --undo")
    #expect(undo.purpose.contains("Mesos will refuse") == isRefused)
  }

  @Test func wipeUndoThatWasKilledRestoresTheOldDiskWhenRunAgain() throws {
    func reinstalled() throws -> Bench {
      let bench = try installed(draining: true)
      kill(wipe("lxb001"), on: bench, after: .remove)
      try bench.up().check()
      return bench
    }
    let disk = try installed(draining: true).node("lxb001").disk
    let reference = try reinstalled()
    let start = reference.cluster.state.changes
    try reference.undoWipe(["lxb001"]).check()
    for point in TestSize.sample(start + 1...reference.cluster.state.changes) {
      let bench = try reinstalled()
      #expect(throws: Simulation.Failure.self) {
        try bench.undoWipe(["lxb001"], killAtChanges: point)
      }
      if try !unfinishedWipes(bench).isEmpty { try bench.undoWipe(["lxb001"]).check() }
      try bench.up().check()
      #expect(try bench.node("lxb001").disk == disk, "killed at \(point - start)")
      #expect(oldDisks(of: "lxb001", bench).count == 2)
    }
  }

  // MARK: finishing

  @Test(arguments: [StepKind.drain, .remove, .reachable, .health])
  func wipeRunAgainAfterAKillErasesTheNodesOldDisks(after step: StepKind) throws {
    let bench = try installed()
    let disk = try bench.node("lxb001").disk
    kill(wipe("lxb001"), on: bench, after: step)
    #expect(oldDisks(of: "lxb001", bench) == [disk.fileName])
    try bench.wipe(["lxb001"], rejoins: true).check()
    #expect(bench.volumes.count { $0.hasPrefix("lxb001") && $0.hasSuffix(".qcow2") } == 1)
    #expect(try unfinishedWipes(bench) == [])
  }

  @Test func upFinishesAWipeRecordedByAnEarlierReleaseWithoutErasingDisks() throws {
    let bench = try installed()
    let stored = DomainXML.metadataXML(try bench.metadata("lxb001"))
      .replacing(" answered=", with: #" pending="wipe" answered="#)
    bench.changeDomain("lxb001") { $0.metadata = DomainXML.metadata(in: stored) }
    _ = bench.ring.renew([Samples.name("lxb001"): 1])
    try bench.up().check()
    #expect(try bench.metadata("lxb001").generation == 2)
    #expect(oldDisks(of: "lxb001", bench).count == 1)
    #expect(try unfinishedWipes(bench).map(\.progress) == [.reinstalled])
  }

  @Test func finishedWipeCannotBeUndone() throws {
    let bench = try installed()
    try bench.wipe(["lxb001"]).check()
    let error = try #require(throws: ForgeError.self) { try bench.undoWipe(["lxb001"]) }
    #expect(error.summary == "has no earlier system disk to return to")
  }

  @Test func undoingAWipeDoesNotRevertToOldDisksThatARepairLeftBehind() throws {
    let bench = try installed()
    bench.cluster.recordWipe(of: [Samples.name("lxb001")])
    bench.changeDomain("lxb001") { $0.metadata?.pending.remove(.wiping) }
    _ = bench.ring.renew([Samples.name("lxb001"): 1])
    try bench.up().check()
    #expect(oldDisks(of: "lxb001", bench).count == 1)
    bench.cluster.recordWipe(of: [Samples.name("lxb001")])
    _ = bench.ring.renew([Samples.name("lxb001"): 2])
    try bench.undoWipe(["lxb001"]).check()
    let error = try #require(throws: ForgeError.self) { try bench.undoWipe(["lxb001"]) }
    #expect(error.summary == "has no earlier system disk to return to")

    kill(wipe("lxb001"), on: bench, after: .remove)
    try bench.up().check()
    let finish = try #require(try unfinishedWipes(bench).first?.error.next.last?.command)
    #expect(finish.hasPrefix("dcosforge disks delete lxb001-2-") && !finish.contains("lxb001-1-"))
  }

  @Test func wipeUndoRefusesToEraseAPersistentVolumeOnTheReplacementVM() throws {
    let bench = try installed()
    kill(wipe("lxb001"), on: bench, after: .remove)
    try bench.up().check()
    bench.cluster.plant(.hasVolume(Samples.name("lxb001"), "db#data#1"))
    let error = try #require(throws: ForgeError.self) { try bench.undoWipe(["lxb001"]) }
    #expect(error.observed == "persistent volume of app /db")
  }

  @Test(arguments: [true, false])
  func wipeDoesNotDrainAnAgentThatHasPersistentVolumes(hasVolume: Bool) throws {
    let bench = try installed(draining: true)
    if hasVolume { bench.cluster.plant(.hasVolume(Samples.name("lxb001"), "db#data#1")) }
    kill(wipe("lxb001"), on: bench, after: .drain)
    #expect(bench.cluster.state.ensemble.drained.isEmpty == hasVolume)
  }

  @Test func wipeRunsSyncOnTheOldVMBeforePoweringItOff() throws {
    let bench = try installed()
    let commands = Locked<[NodeTask]>([])
    bench.cluster.observe { event, _ in
      if case .taskStarted(_, let task) = event.kind { commands.withLock { $0.append(task) } }
      return nil
    }
    kill(wipe("lxb001"), on: bench, after: .remove)
    #expect(
      commands.withLock { $0.contains { if case .shell("sync") = $0 { true } else { false } } })
  }

  @Test func planWarnsThatOldDisksAreErasedBeforeNewOnesAreCreatedWhenThePoolIsFull() throws {
    var observed = Samples.complete()
    observed.only.poolContents?.available = .mebibytes(100)
    let plan = Samples.plan(wipe("lxb001"), on: observed)
    #expect(plan.warnings.contains { $0.contains("the old ones are erased first") })
    #expect(plan.steps.filter { !$0.erasedDisks.isEmpty }.map(\.id.kind) == [.remove])
    let roomy = Samples.plan(wipe("lxb001"), on: Samples.complete())
    #expect(!Consent(to: roomy.losses, and: .allButErasures).covers(plan.losses))
    let gone = plan.steps.filter { $0.losses.contains { $0.key.kind == .markGone } }
    #expect(gone.map(\.id.kind) == [.drain])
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
    #expect(oldDisks(of: "lxzk01", bench).count == 1)
  }

  @Test func upAdvisesUndoingAWipeWhenAllOtherMastersHaveLostTheirDisks() throws {
    let bench = try installed()
    bench.commitWipe(Samples.name("lxzk01"))
    for name in ["lxzk02", "lxzk03"] {
      bench.cluster.loseDisks(of: Samples.name(name), keepingDomain: true)
    }
    let error = try #require(throws: ForgeError.self) { try bench.up() }
    #expect(error.next.map(\.command) == ["dcosforge wipe lxzk01 --undo"])
  }

  @Test func wipeOfSeveralMastersMustBeUndoneForAllAtOnce() throws {
    let bench = try installed()
    let all = bench.spec.nodes.map(\.name)
    let disk = try bench.node("lxzk01").disk
    kill(.wipe(all, .cluster(until: .health)), on: bench, after: .health)
    let error = try #require(throws: ForgeError.self) { try bench.undoWipe(["lxzk01"]) }
    #expect(error.next.map(\.command) == ["dcosforge wipe lxzk01 lxzk02 lxzk03 --undo"])
    try bench.undoWipe(all.map(\.description)).check()
    try bench.up().check()
    #expect(try bench.node("lxzk01").disk == disk)
  }

  // MARK: the old VM

  @Test(arguments: [true, false])
  func statusReportsAnUnfinishedWipeAndConnectsToTheOldVMOnlyIfItsShellAllowsIt(reachesOldVMs: Bool)
    throws
  {
    let bench = try installed()
    bench.commitWipe(Samples.name("lxb001"))
    let wanted = bench.wanted
    let wipes = try unfinishedWipes(bench)
    let reported = Locked<[NodeName]>([])
    let health = try Simulation.run(on: bench.cluster) { cluster in
      var context = cluster.context()
      context.shell = KeyCheckingShell(
        cluster.shell, keys: wanted.keys, reachesOldVMs: reachesOldVMs
      ) { wipe in
        reported.withLock { $0.append(wipe.node) }
      } lookUp: {
        var findings = KeyCheckingShell.Findings()
        findings.wipes = wipes
        return findings
      }
      return await Status(wanted.spec, keys: wanted.keys, context: context).read()
    }.value
    #expect(health.isHealthy == reachesOldVMs)
    #expect(reported.withLock(\.count) == (reachesOldVMs ? 1 : 0))
    let text = StatusText(bench.spec, health).lines.joined(separator: "\n")
    #expect(text.contains("dcosforge up"))
    #expect(text.contains("dcosforge wipe lxb001 --undo"))
    #expect(!text.contains("host key"))
    #expect(StatusRecord(bench.spec, health, at: 0).unfinishedWipes == ["lxb001"])
  }

  // MARK: --keep-data-disks

  @Test func systemDiskWipeKilledBeforeErasingNeedsConfirmationAndCanBeUndone() throws {
    func reimage(killAt point: Int?) throws -> Bench {
      let bench = try installed(draining: true)
      let wanted = bench.wanted
      _ = try? Simulation.run(on: bench.cluster, killAtChanges: point) { cluster in
        try await Workflow(
          Request(.reimage([Samples.name("lxb001")])), wanted,
          context: cluster.context(of: wanted.spec)
        ).run()
      }
      return bench
    }
    let start = try installed(draining: true).cluster.state.changes
    var interrupted: [Bench] = []
    for point in start + 1...start + 20 {
      let bench = try reimage(killAt: point)
      if bench.objects(of: "delete-volume").contains(where: { $0.hasSuffix(".qcow2") }) { break }
      if try bench.metadata("lxb001").isReimaging { interrupted.append(bench) }
    }
    #expect(interrupted.count > 3)
    for bench in TestSize.sample(interrupted) + interrupted.suffix(1)
    where try bench.metadata("lxb001").isReimaging {
      #expect(try bench.plan().needsConfirmation)
      try bench.undoWipe(["lxb001"]).check()
      // Only the step that synchronizes the clock may make a change, because the VM has just
      // booted.
      #expect(try bench.up().plan.steps.allSatisfy { !$0.changes || $0.id.kind == .time })
      #expect(try bench.metadata("lxb001").pending == [])
      #expect(!bench.objects(of: "delete-volume").contains { $0.hasSuffix(".qcow2") })
    }
  }

  // MARK: temporarily missing system disks

  @Test(arguments: ["lxb001", "lxb002"])
  func replacingAMissingSystemDiskCanBeUndoneOnceTheDiskReappears(_ name: String) throws {
    let bench = try installed(draining: true)
    let old = try bench.node(name)
    let pool = ClusterIdentity(bench.spec).poolUUID
    bench.cluster.powerOff(old.name)
    let away = bench.cluster.change {
      $0.pools[pool]?.volumes.removeValue(forKey: old.disk.fileName)
    }
    try bench.up(yes: true).check()
    #expect(!bench.volumes.contains(old.disk.fileName))
    #expect(bench.cluster.state.machines[old.disk]?.isGone == false)

    bench.cluster.change { $0.pools[pool]?.volumes[old.disk.fileName] = away }
    let spec = bench.spec
    let kept = try Simulation.run(on: bench.cluster) {
      try await KeptDisks(spec, context: $0.context(of: spec)).list().disks
    }.value
    #expect(kept.filter(\.isUndoTarget).map(\.id.name) == [old.disk.fileName])
    let report = try bench.undoWipe([name])
    #expect(report.status == .success)
    #expect(try bench.node(name).disk == old.disk)
    #expect(!bench.objects(of: "delete-volume").contains { $0.contains(".data-") })
  }
}
