import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of how VM metadata records a verified quorum, and how the quorum guard uses that.
@Suite(.limited(.cpu)) struct EnsembleTests {
  private static let masters = ["lxzk01", "lxzk02", "lxzk03"]

  /// Returns the masters whose quorum has not been verified since their installation.
  private func mastersAwaitingGate(_ bench: Bench) throws -> [String] {
    try Self.masters.filter { try bench.metadata($0).awaitsQuorumVerification }
  }

  @Test func verifiedQuorumIsRecordedInMasterMetadata() throws {
    let bench = try Bench.installed(until: .masters)
    #expect(try mastersAwaitingGate(bench) == Self.masters)
    #expect(try !bench.metadata("lxb001").awaitsQuorumVerification)
    #expect(try bench.up().status == .success)
    #expect(try mastersAwaitingGate(bench) == [])
    #expect(try bench.wipe(["lxzk02"]).status == .success)
    #expect(try mastersAwaitingGate(bench) == ["lxzk02"])
  }

  /// Wiping a majority is allowed here because the masters never formed a verified quorum.
  @Test func twoMastersThatFailedTheFirstInstallCanBeWipedTogether() throws {
    let bench = Bench(
      seed: 82,
      faults: [.installBreaks(Samples.name("lxzk01")), .installBreaks(Samples.name("lxzk02"))])
    #expect(try bench.up().status == .step)
    #expect(try bench.node("lxzk03").dcos == .installed(.master))
    #expect(try bench.wipe(["lxzk01", "lxzk02"], rejoins: true).status == .success)
    #expect(
      try bench.metadata("lxzk01").generation == 2 && bench.metadata("lxzk02").generation == 2)
    #expect(try mastersAwaitingGate(bench) == [])
  }

  /// The first `up` is killed at each of its last changes in turn. In a cluster without agents,
  /// those changes record that the ZooKeeper quorum was verified.
  @Test(arguments: TestSize.sample([false, true]))
  func upVerifiesTheQuorumAgainIfKilledBeforeRecordingTheResult(
    powerCut: Bool
  ) throws {
    let spec = Samples.cluster(masters: 3, agents: 0, publicAgents: 0)
    let reference = Bench(seed: 83, spec: spec)
    try reference.up()
    var mastersAwaitingGate: Set<Int> = []
    for point in (1..<reference.cluster.state.changes).reversed()
    where !mastersAwaitingGate.contains(3) {
      let bench = Bench(seed: 83, spec: spec)
      #expect(throws: Simulation.Failure.self) {
        try Simulated.up(on: bench.cluster, wanted: bench.wanted, killAtChanges: point)
      }
      mastersAwaitingGate.insert(
        try ["m1", "m2", "m3"].count { try bench.metadata($0).awaitsQuorumVerification })
      if powerCut { for node in spec.nodes { bench.cluster.powerOff(node.name) } }
      #expect(try bench.up().status == .success)
      let vmMetadata = try ["m1", "m2", "m3"].map { try bench.metadata($0) }
      #expect(vmMetadata.allSatisfy { !$0.awaitsQuorumVerification && $0.hasNoPendingWork })
    }
    #expect(mastersAwaitingGate == [0, 1, 2, 3])
  }

  /// No ZooKeeper server is serving, and the third master may have data that the others lack.
  @Test func wipeRefusesTheRemainingMasterWhileTheEnsembleIsDown() throws {
    let bench = try Bench.installed()
    for name in ["lxzk02", "lxzk03"] { bench.cluster.powerOff(Samples.name(name)) }
    let error = #expect(throws: ForgeError.self) { try bench.wipe(["lxzk01"]) }
    #expect(error?.category == .refused)
    #expect(try bench.metadata("lxzk01").generation == 1)
  }

  @Test func wipeRefusesAMasterNeededForQuorumEvenIfItReportsABrokenInstall() throws {
    let bench = try Bench.installed()
    let disk = try bench.node("lxzk01").disk
    bench.cluster.plant(.neverBoots(Samples.name("lxzk02")))
    bench.cluster.powerOff(Samples.name("lxzk02"))
    bench.cluster.change { (world) -> Void in
      world.machines[disk]?.dcos = .broken("so it says")
    }
    #expect(try bench.wipe(["lxzk01"]).status == .refused)
    #expect(try bench.node("lxzk01").disk == disk)
    #expect(try bench.node("lxzk01").isUp)
  }

  @Test(arguments: [("m1", "m2", 3), ("a1", "m1", 1)])
  func upWithOneStepAtATimeStartsAPoweredOffMasterBeforeWaitingForIt(
    _ name: String, _ off: String, _ masters: Int
  ) throws {
    var spec = Samples.cluster(masters: masters, agents: 1, publicAgents: 0)
    spec.nodes.reverse()
    spec.parallel.steps = 1
    let bench = try Bench.installed(spec)
    bench.commitWipe(Samples.name(name))
    let uuid = ClusterIdentity(spec).domainUUID(Samples.name(off))
    _ = try Simulation.run(on: bench.cluster) { cluster in
      try await cluster.hypervisor.destroyDomain(uuid: uuid)
    }
    let report = try bench.up()
    #expect(report.status == .success, "\(report.records.compactMap(\.failure))")
    #expect(try bench.metadata(name).generation == 2)
  }

  /// A replaced master belongs to the ensemble even before the quorum is verified again.
  @Test func quorumGuardStillAppliesWhileAReplacedMasterAwaitsQuorumVerification() throws {
    let bench = try Bench.installed()
    #expect(try bench.wipe(["lxzk01"]).status == .success)
    #expect(try mastersAwaitingGate(bench) == ["lxzk01"])
    bench.cluster.powerOff(Samples.name("lxzk03"))
    let error = #expect(throws: ForgeError.self) { try bench.wipe(["lxzk02"]) }
    #expect(error?.category == .refused)
  }
}
