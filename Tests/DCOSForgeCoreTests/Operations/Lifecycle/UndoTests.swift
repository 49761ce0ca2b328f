import ForgeEvents
import Testing

@testable import ForgeEngine
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of where `wipe --undo` returns to, and when it is neither done nor advised.
@Suite(.limited(.cpu)) struct UndoTests {
  /// A cluster of DC/OS 2.2 in which lxb001 has a data disk.
  private static let spec: ClusterSpec = {
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(2, 2, 1)
    spec.nodes[4].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(2))]
    return spec
  }()

  private let bench: Bench

  init() throws { bench = try .withoutLayers(Self.spec) }

  private func startApp(_ name: String, on agent: String) {
    #expect(
      bench.cluster.change { $0.startResidentApp(name, on: Samples.name(agent), writing: name) })
  }

  private func advice() throws -> [String] {
    let kept = try bench.keptData()
    return (kept.wipes.map(\.error) + kept.notes).flatMap(\.next).map(\.line)
  }

  private func refusal(_ names: String..., force: Bool = false) throws -> ForgeError {
    let error = try #require(throws: ForgeError.self) {
      try bench.run(.undoWipe(names.map(Samples.name)), force: force)
    }
    #expect(error.category == .refused)
    return error
  }

  private func forgetWhatReleaseFourDidNotRecord() {
    func released(_ metadata: VMMetadata) -> VMMetadata {
      var metadata = metadata
      metadata.replacedDisk = nil
      let old = metadata.lifecycle
      var replacement = old.replacement
      replacement?.leavesMasters = false
      if metadata.role.isAgent { replacement?.wasUninstalled = false }
      metadata.lifecycle = Samples.must(
        VMLifecycle(
          old.setup, systemDiskWipe: old.systemDiskWipe, replacement: replacement, disks: old.disks,
          marks: old.marks.subtracting([.blank]), keptSerials: old.keptSerials))
      return metadata
    }
    for node in bench.spec.nodes {
      bench.changeDomain("\(node.name)") { $0.metadata = $0.metadata.map(released) }
    }
    bench.cluster.change { world in
      for (key, pool) in world.pools {
        for (name, volume) in pool.volumes {
          guard
            let metadata = DomainXML.metadata(in: String(decoding: volume.content, as: UTF8.self))
          else { continue }
          world.pools[key]?.volumes[name]?.content = Array(
            DomainXML.metadataXML(released(metadata)).utf8)
        }
      }
    }
  }

  @Test func finishedWipeCannotBeUndone() throws {
    try bench.wipe(["lxb001"]).check()
    #expect(try refusal("lxb001").summary == "has no earlier system disk to return to")
  }

  @Test func undoPassesOverAReplacementThatNeverJoinedAndIsNotKept() throws {
    let disk = try bench.node("lxb002").disk
    for _ in 1...2 { bench.kill(.rejoin("lxb002"), after: .prerequisites) }
    #expect(!bench.volumes.contains { $0.hasPrefix("lxb002-2-") })
    #expect(try bench.metadata("lxb002").replacedDisk == disk.fileName)
    try bench.undoWipe(["lxb002"]).check()
    #expect(try bench.node("lxb002").disk == disk)
    #expect(try advice() == [])
  }

  @Test func undoThatWasKilledRestoresTheOldDiskWhenRunAgain() throws {
    func reinstalled() throws -> Bench {
      let bench = try Bench.withoutLayers(Self.spec)
      bench.kill(.rejoin("lxb001"), after: .remove)
      try bench.up().check()
      return bench
    }
    let disk = try bench.node("lxb001").disk
    let reference = try reinstalled()
    let start = reference.cluster.state.changes
    try reference.undoWipe(["lxb001"]).check()
    for point in TestSize.sample(start + 1...reference.cluster.state.changes) {
      let bench = try reinstalled()
      #expect(throws: Simulation.Failure.self) {
        try bench.undoWipe(["lxb001"], killAtChanges: point)
      }
      do {
        if try !bench.keptData().wipes.isEmpty { try bench.undoWipe(["lxb001"]).check() }
      } catch let error as ForgeError where error.summary.contains("may erase the volumes") {
        // The new VM is off, so its agent cannot say that it has no persistent volumes.
        let canStart = error.next.first?.line.hasSuffix("start") == true
        if canStart { try bench.power(.start).check() }
        try bench.run(.undoWipe([Samples.name("lxb001")]), force: !canStart).check()
      }
      try bench.up().check()
      #expect(try bench.node("lxb001").disk == disk, "killed at \(point - start)")
      #expect(bench.oldDisks(of: "lxb001").count == 2)
    }
  }

  @Test(arguments: [true, false])
  func undoErasesTheVolumesOfAJoinedAgentOnlyWithForce(isRunning: Bool) throws {
    let disk = try bench.node("lxb002").disk
    bench.kill(.rejoin("lxb002"), after: .remove)
    try bench.up().check()
    #expect(try advice().first == "dcosforge wipe lxb002 --undo")
    startApp("db", on: "lxb002")
    if !isRunning { try bench.power(.stop).check() }
    #expect(
      try refusal("lxb002").observed
        == (isRunning ? "persistent volume of app /db" : "its agent cannot be asked for them"))
    #expect(try advice() == ["dcosforge disks delete lxb002"])
    let events = EventLog()
    try bench.run(.undoWipe([Samples.name("lxb002")]), force: true, events: events).check()
    #expect(try bench.node("lxb002").disk == disk)
    let log = events.all.map { "\($0.kind)" }.joined()
    let volume = bench.cluster.state.marathon.residents["db"]?.volume
    #expect(
      (volume != ResidentApp.volume(of: "db", number: 1)) == isRunning,
      "Marathon has released the volume")
    #expect(log.contains("task stop --wipe") == !isRunning)
  }

  @Test func agentThatWasMarkedGoneDoesNotReturnInASmallerVM() throws {
    var bench = bench
    bench.kill(.rejoin("lxb002"), after: .markGone)
    bench.spec.nodes[5].size.memory = .gibibytes(3)
    let error = #expect(throws: ForgeError.self) { try bench.undoWipe(["lxb002"]) }
    #expect(error?.summary == "would lose its old persistent volumes in a VM of another size")
    #expect(try bench.keptData().wipes.first?.undo == nil)
  }

  @Test func agentThatWasMarkedGoneReturnsOnlyWithForceOnceItsReplacementHasJoined() throws {
    bench.kill(.rejoin("lxb002"), after: .markGone)
    let undo = try #require(try bench.keptData().wipes.first?.undo)
    #expect(undo.purpose.contains("Mesos will refuse"))
    try bench.up().check()
    #expect(try advice() == ["dcosforge disks delete lxb002"])
    #expect(try refusal("lxb002").observed == "the old agent was marked gone")
    let report = try bench.run(.undoWipe([Samples.name("lxb002")]), force: true)
    #expect(report.plan.warnings.contains { $0.contains("was marked gone") })
    #expect(report.plan.goneAgents == [Samples.name("lxb002")], "the command's last line names it")
  }

  /// Disks that outlived their domain after a kill would pass for those of an undefined VM.
  @Test func undoErasesTheNewDisksBeforeItUndefinesTheirDomain() throws {
    bench.kill(.rejoin("lxb002"), after: .prerequisites)
    let disk = try bench.node("lxb002").disk.fileName
    let earlier = bench.cluster.state.trace.count
    try bench.undoWipe(["lxb002"]).check()
    let verbs = bench.cluster.state.trace.dropFirst(earlier).compactMap { event -> String? in
      guard case .hypervisor(let verb, let object) = event.kind else { return nil }
      return verb == "undefine-domain" || object.hasSuffix(disk) ? verb : nil
    }
    #expect(verbs == ["delete-volume", "undefine-domain"])
  }

  @Test func halfInstalledAgentReturnsToItsKeptDiskWithForce() throws {
    startApp("db", on: "lxb002")
    let disk = try bench.node("lxb002").disk
    bench.cluster.change { $0.machines[disk]?.dcos = .broken("leftovers") }
    try bench.repair()
    #expect(
      try bench.keptData().notes.map(\.observed) == ["they hold the persistent volumes of /db"])
    #expect(try refusal("lxb002").observed == "it was replaced as half-installed")
    try bench.run(.undoWipe([Samples.name("lxb002")]), force: true).check()
    #expect(try bench.node("lxb002").disk == disk)
  }

  @Test(arguments: [false, true])
  func wipeLeavesTheKeptDisksOfAHalfInstalledVM(afterUndefine: Bool) throws {
    let name = Samples.name("lxb002")
    let broken = try bench.node("lxb002").disk
    bench.cluster.change { $0.machines[broken]?.dcos = .broken("leftovers") }
    try bench.repair()
    if afterUndefine { _ = bench.cluster.applyAccident(.undefined(name)) }
    try bench.run(.rejoin("lxb002")).check()
    let wanted = bench.wanted
    let kept = try Simulation.run(on: bench.cluster) {
      try await KeptDisks(wanted.spec, context: $0.context()).list().disks
    }
    #expect(kept.value.map(\.generation) == [1])
  }

  @Test func masterWhoseReplacementHasJoinedDoesNotReturnAloneAndBlocksNoOther() throws {
    bench.kill(.rejoin("lxzk02"), after: .remove)
    try bench.up().check()
    #expect(try advice() == ["dcosforge disks delete lxzk02"])
    #expect(try refusal("lxzk02", force: true).summary == "its new VM has joined the other masters")
    let disk = try bench.node("lxzk03").disk
    bench.kill(.rejoin("lxzk03"), after: .prerequisites)
    try bench.undoWipe(["lxzk03"]).check()
    #expect(try bench.node("lxzk03").disk == disk)
  }

  @Test(arguments: TestSize.sample([true, false]))
  func wipeOfAllMastersIsUndoneOnlyAsAWhole(isFromReleaseFour: Bool) throws {
    let disk = try bench.node("lxzk01").disk
    let all = bench.spec.nodes.map(\.name)
    bench.kill(.wipe(all, .cluster(until: .health)), after: .health)
    if isFromReleaseFour { forgetWhatReleaseFourDidNotRecord() }
    #expect(try advice().contains("dcosforge wipe --all --undo"))
    for name in ["lxzk01", "lxb001"] {
      #expect(
        try refusal(name).summary == "a wipe that took most masters can be undone only as a whole")
    }
    try bench.undoWipe(all.map(\.description)).check()
    try bench.up().check()
    #expect(try bench.node("lxzk01").disk == disk)
  }

  @Test func undoOfAnAgentDoesNotWaitForMastersThatAreOff() throws {
    bench.kill(.rejoin("lxb002"), after: .prerequisites)
    bench.spec.nodes.map(\.name).forEach(bench.cluster.powerOff)
    try bench.undoWipe(["lxb002"]).check()
    try bench.power(.start).check()
    #expect(bench.cluster.state.ensemble.drained == [])
  }

  @Test func undoOfSeveralNodesReturnsThoseThatTheWipeHasTaken() throws {
    bench.kill(.rejoin("lxb002"), after: .prerequisites)
    let report = try bench.undoWipe(["lxb002", "lxb003"])
    #expect(report.status == .success)
    #expect(report.plan.warnings == ["lxb003 stays as it is: it has no disk to return to"])
  }

  @Test(arguments: ["lxb002", "lxzk02"], TestSize.sample([1, 2]))
  func wipeThatReleaseFourLeftUnfinishedCanBeUndone(name: String, attempts: Int) throws {
    let disk = try bench.node(name).disk
    for _ in 1...attempts {
      bench.kill(.rejoin(name), after: .prerequisites)
      forgetWhatReleaseFourDidNotRecord()
    }
    #expect(try advice().first == "dcosforge wipe \(name) --undo")
    try bench.undoWipe([name]).check()
    try bench.up().check()
    #expect(try bench.node(name).disk == disk)
  }

  @Test func wipeThatReleaseFourRecordedOnARunningVMCanBeUndone() throws {
    let old = try bench.node("lxb002")
    bench.commitWipe(old.name)
    try bench.undoWipe(["lxb002"]).check()
    #expect(try bench.up().plan.hasChanges == false)
    #expect(try bench.node("lxb002").boots == old.boots)
  }

  @Test(arguments: ["lxb001", "lxb002"])
  func replacingAMissingSystemDiskCanBeUndoneOnceTheDiskReappears(_ name: String) throws {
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
    #expect(try bench.keptData().undoable.keys.map(\.name) == [old.disk.fileName])
    try bench.undoWipe([name]).check()
    #expect(try bench.node(name).disk == old.disk)
    #expect(!bench.objects(of: "delete-volume").contains { $0.contains(".data-") })
  }
}
