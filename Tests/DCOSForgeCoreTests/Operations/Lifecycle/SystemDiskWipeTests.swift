import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of `wipe --keep-data-disks`. lxb001 and lxb002 have a data disk, and lxb003 has none.
@Suite(.limited(.cpu)) struct SystemDiskWipeTests {
  private let bench: Bench
  private let delegate = UnattendedDelegate()

  private let first = Samples.name("lxb001")

  init() throws {
    var spec = Samples.spec
    spec.dcos.version = Samples.must(DCOSVersion("2.2.1"))
    for index in 4...5 {
      spec.nodes[index].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(2))]
    }
    var bench = try Bench.installed(spec)
    bench.image = SHA256Sum(hashing: [61])
    self.bench = bench
  }

  private func systemDiskWipe(
    _ names: [String] = ["lxb001"], on edited: Bench? = nil, force: Bool = false
  ) throws -> ForgeModel.ExitStatus? {
    let wanted = (edited ?? bench).wanted
    let delegate = delegate
    let request = Request(.systemDiskWipe(names.map(Samples.name)), force: force)
    return try Simulation.run(on: bench.cluster) { cluster in
      try await Workflow(request, wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: delegate)
    }.value.status
  }

  /// Starts replacing lxb001's system disk, and kills the run once the old disk is gone.
  private func interrupt() throws {
    let wanted = bench.wanted
    let request = Request(.systemDiskWipe([first]))
    let cluster = bench.cluster
    let events = EventLog { event in
      if case .stepFinished(let step, _) = event.kind, step.kind == .systemDiskWipe {
        cluster.killRun()
      }
    }
    #expect(throws: Simulation.Failure.self) {
      try Simulation.run(on: cluster) { cluster in
        try await Workflow(request, wanted, context: cluster.context(events, of: wanted.spec)).run()
      }
    }
    try #require(erased.count == 1)
  }

  private var erased: [String] {
    bench.objects(of: "delete-volume").filter { $0.hasSuffix(".qcow2") }
  }
  private var shown: [Loss.Key] { delegate.shown.withLock { $0.map(\.key) } }

  private func isFullyReimaged(_ name: String = "lxb001") throws -> Bool {
    let metadata = try bench.metadata(name)
    let node = try bench.node(name)
    return metadata.hasNoPendingWork && metadata.generation == 1 && node.agentNumber == 0
      && node.isSettled
      && metadata.parts[.image] == bench.image.map { Blueprint.short("\($0)") }
      && !erased.contains { $0.contains(".data-") } && bench.cluster.state.ensemble.drained.isEmpty
      && !bench.volumes.contains { $0.hasSuffix(".checkpoint") }
  }

  @Test func planAdvisesReplacingSystemDisksForANewOSImageAndDoingSoKeepsDataDisks() throws {
    let plan = try bench.plan()
    #expect(
      plan.refusals.first { $0.subject == "lxb001" }?.next == [
        .revert(), .systemDiskWipe("lxb001"),
      ])
    #expect(try systemDiskWipe(["lxb001", "lxb002"]) == .success)
    #expect(try isFullyReimaged() && isFullyReimaged("lxb002"))
    #expect(erased.count == 2 && !shown.contains { $0.kind == .markGone })
    #expect(try !bench.plan().hasChanges && bench.plan().keptDisks.isEmpty)
    #expect(delegate.resumption.withLock { $0 } == nil)
    #expect(try bench.plan().refusals.isEmpty)
    #expect(try bench.plan().warnings.contains { $0.contains("not on the cluster file's image") })
  }

  @Test func systemDiskReplacementAnnouncesOnlyPersistentVolumesOnThatDiskAsLost() throws {
    let plain = Samples.name("lxb003")
    bench.cluster.plant(.hasVolume(first, "kept"), .hasVolume(plain, "lost"))
    #expect(try systemDiskWipe(["lxb001", "lxb003"]) == .success)
    #expect(shown.contains(Loss.Key(.erase, .volume("lost"), of: plain)))
    #expect(!shown.contains { $0.object == .volume("kept") })
  }

  @Test func systemDiskReplacementStopsAtTheFirstAgentThatDoesNotReregisterWithMesos() throws {
    bench.cluster.plant(.neverRegisters(first))
    #expect(try systemDiskWipe(["lxb001", "lxb002"]) == .timeout)
    #expect(
      delegate.resumption.withLock { $0?.arguments } == "wipe lxb001 lxb002 --keep-data-disks")
    #expect(try systemDiskWipe(["lxb002", "lxb001"]) == .timeout)
    #expect(erased.allSatisfy { $0.contains("lxb001") })
    bench.cluster.removeFaults()
    #expect(try systemDiskWipe(["lxb001", "lxb002"]) == .success)
    #expect(try isFullyReimaged() && isFullyReimaged("lxb002"))
  }

  @Test func systemDiskReplacementFailsIfAPersistentVolumeDoesNotReappearInMesos() throws {
    let wanted = bench.wanted
    let request = Request(.systemDiskWipe([first]))
    let volume = Fault.hasVolume(first, "db")
    bench.cluster.plant(volume)
    let report = try Simulation.run(on: bench.cluster) { cluster in
      try await Workflow(request, wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: UnattendedDelegate(beforeRun: { cluster.remove(volume) }))
    }.value
    #expect(report.records.compactMap(\.failure).first?.observed == "db")
  }

  @Test func upKeepsDataDisksWhenRecoveringFromAFailedSystemDiskReplacement() throws {
    bench.cluster.plant(.installBreaks(first))
    #expect(try systemDiskWipe() != .success)
    #expect(try bench.up(yes: true).status == .success && isFullyReimaged())
  }

  @Test func replacingTheSystemDiskOfAPoweredOffAgentRequiresForce() throws {
    bench.cluster.powerOff(first)
    let error = try #require(throws: ForgeError.self) { try systemDiskWipe() }
    #expect(error.next.first == .run("start lxb001") && erased.isEmpty)
    #expect(try systemDiskWipe(force: true) == .success)
    #expect(erased.count == 1 && shown.contains(Loss.Key(.erase, .data, of: first)))
  }

  @Test func systemDiskReplacementCanAddOrGrowDataDisksButNotRemoveThem() throws {
    var edited = bench
    edited.spec.nodes[4].size.dataDisks[0].mount = "/var/lib/docker"
    expectError(.refused, "cannot be reimaged with its data disks") {
      try systemDiskWipe(on: edited)
    }
    edited.spec.nodes[4].size.dataDisks.append(
      DataDisk(mount: "/dcos/volume0", size: .gibibytes(3)))
    #expect(try edited.plan().refusals.first?.next.contains(.systemDiskWipe("lxb001")) == true)
    #expect(try systemDiskWipe(on: edited) == .success && isFullyReimaged())
    #expect(try bench.node("lxb001").mounted.count == 2 && !edited.plan().hasChanges)
  }

  @Test func wipeKeepingDataDisksRefusesMastersAndAgentsWithAnUnfinishedWipe() throws {
    expectError(.refused, "only agents can keep their data disks") {
      try systemDiskWipe(["lxzk01"])
    }
    bench.commitWipe(first)
    let error = try #require(throws: ForgeError.self) { try systemDiskWipe() }
    #expect(error.observed == "an earlier wipe is unfinished" && erased.isEmpty)
  }

  @Test func replacingAnAgentsSystemDiskDeletesOnlyThatAgentsSnapshots() throws {
    let wanted = bench.wanted
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await Snapshots(wanted.spec, keys: wanted.keys, context: cluster.context()).create("old")
    }
    var unchanged = bench
    unchanged.image = nil
    try unchanged.up()
    #expect(try systemDiskWipe() == .success)
    #expect(bench.objects(of: "delete-snapshot").map { $0.prefix(6) } == ["lxb001"])
  }

  @Test(arguments: [false, true]) func upFinishesAnInterruptedReplacementOfAnAgentsSystemDisk(
    losesDomain: Bool
  ) throws {
    try interrupt()
    // The VM's metadata must not mark it as pending replacement, because dcosforge 0.1.0 would then
    // erase its data disks.
    let metadata = try bench.metadata("lxb001")
    #expect(
      !metadata.isPendingReplacement
        && DomainXML.metadata(in: DomainXML.metadataXML(metadata)) == metadata)
    let uuid = ClusterIdentity(bench.spec).domainUUID(first, generation: 1)
    if losesDomain { bench.cluster.change { $0.domains[uuid] = nil } }
    #expect(try bench.up(yes: losesDomain).status == .success && isFullyReimaged())
  }

  @Test func upRefusesToResumeASystemDiskReplacementIfADataDiskIsMissing() throws {
    try interrupt()
    let name = try #require(bench.volumes.first { $0.hasPrefix("lxb001") && $0.contains(".data-") })
    let pool = ClusterIdentity(bench.spec).poolUUID
    bench.cluster.change { $0.pools[pool]?.volumes[name] = nil }
    let refusal = #expect(throws: ForgeError.self) { try bench.up() }
    #expect(refusal?.observed.contains(name) == true && !bench.volumes.contains(name))
  }

  @Test func resumedSystemDiskReplacementFailsIfADataDiskIsDeletedAfterPlanning() throws {
    try interrupt()
    let name = try #require(bench.volumes.first { $0.hasPrefix("lxb001") && $0.contains(".data-") })
    let wanted = bench.wanted
    let pool = ClusterIdentity(bench.spec).poolUUID
    let report = try Simulation.run(on: bench.cluster) { cluster in
      let delegate = UnattendedDelegate(beforeRun: {
        cluster.change { $0.pools[pool]?.volumes[name] = nil }
      })
      return try await Workflow(Request(), wanted, context: cluster.context(of: wanted.spec))
        .run(delegate: delegate)
    }.value
    #expect(report.records.compactMap(\.failure).first?.observed.contains(name) == true)
    #expect(!bench.volumes.contains(name))
  }

  @Test(arguments: ["lxcm02", "lxzk03"])
  func wipeKeepingDataDisksErasesNothingWhileTheBootstrapNodeOrAMasterIsUnreachable(silent: String)
    throws
  {
    let disk = try bench.node(silent).disk
    bench.cluster.change { $0.machines[disk]?.isListening = false }
    let refusal = #expect(throws: ForgeError.self) { try systemDiskWipe() }
    #expect(refusal?.category == .refused && erased.isEmpty)
    #expect(try !bench.metadata("lxb001").isWipingSystemDisk)
  }

  @Test(arguments: [false, true]) func systemDiskReplacementRefusesAChangedSSHUserEvenWithForce(
    force: Bool
  )
    throws
  {
    var edited = bench
    edited.spec.ssh.user = "operator"
    let disk = try bench.node("lxb001").disk
    bench.cluster.change { $0.machines[disk]?.isListening = false }
    let error = try #require(throws: ForgeError.self) {
      try systemDiskWipe(on: edited, force: force)
    }
    #expect(error.next.first == .revert() && error.observed.contains("operator") && erased.isEmpty)
  }

  @Test func planThatAddsAnAgentIsRefusedIfTheOSImageHasAlsoChanged() throws {
    var spec = Samples.spec
    spec.nodes.removeLast()
    var small = try Bench.installed(spec)
    small.spec = Samples.spec
    small.image = bench.image
    #expect(try small.plan().refusals.first?.observed.hasPrefix("image: ") == true)
  }

  @Test func planWithAPendingUpgradeWarnsAboutAChangedOSImageButRefusesNothing() {
    var wanted = Samples.wanted().adding("resolvers: [1.1.1.1]")
    wanted.image.sum = SHA256Sum(hashing: [61])
    let plan = Planner(wanted, observed: Samples.complete()).plan()
    #expect(plan.refusals.isEmpty && plan.steps.contains { $0.id.kind == .upgradeMasters })
    #expect(plan.warnings.contains { $0.contains("not on the cluster file's image") })
  }

  @Test func vmWithAReplacedSystemDiskHasAutostartDisabledDuringItsFirstBoot() throws {
    var edited = bench
    edited.spec.hypervisors[0].autostart = true
    bench.changeDomain("lxb001") { $0.autostarts = true }
    bench.cluster.observe { _, world in
      world.domains.values.contains {
        $0.record.autostarts && $0.record.metadata?.hasCompletedFirstBoot == false
      }
        ? "a torn first boot would resume" : nil
    }
    #expect(try systemDiskWipe(on: edited) == .success)
    #expect(bench.objects(of: "set-autostart").count { $0 == "lxb001" } == 2)
  }

  @Test func repairFinishesAnIncompleteSystemDiskReplacementEvenIfTheAgentIsHealthy() throws {
    #expect(try systemDiskWipe() == .success)
    bench.changeDomain("lxb001") { $0.metadata?.reset(systemDiskWipe: .recovering) }
    let wanted = bench.wanted
    _ = try Simulation.run(on: bench.cluster) {
      try await Repair(wanted, context: $0.context(of: wanted.spec)).run(
        delegate: UnattendedDelegate())
    }
    #expect(try isFullyReimaged())
  }

  @Test func resumedSystemDiskReplacementOfAnUndefinedVMCanAddDataDisksButNotRemoveThem() throws {
    try interrupt()
    let uuid = ClusterIdentity(bench.spec).domainUUID(first, generation: 1)
    bench.cluster.change { $0.domains[uuid] = nil }
    var edited = bench
    edited.spec.nodes[4].size.dataDisks[0].mount = "/dcos/volume1"
    #expect(try edited.plan().refusals.map(\.subject) == ["lxb001"])
    edited.spec.nodes[4].size.dataDisks.insert(bench.spec.nodes[4].size.dataDisks[0], at: 0)
    #expect(try edited.up(yes: true).status == .success && bench.node("lxb001").mounted.count == 2)
  }

  @Test func resumedSystemDiskReplacementPlansToRecoverTheAgentsPersistentVolumes() throws {
    bench.cluster.plant(.hasVolume(first, "db"))
    bench.changeDomain("lxb001") { $0.metadata?.reset(systemDiskWipe: .agreed) }
    #expect(try bench.plan().steps.contains { $0.action == .recoverAgent(first, volumes: ["db"]) })
  }

  @Test func plainWipeErasesAllDisksOfAnAgentWhoseSystemDiskReplacementWasInterrupted() throws {
    try interrupt()
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success)
    #expect(!bench.volumes.contains { $0.hasPrefix("lxb001-1-") })
  }
}
