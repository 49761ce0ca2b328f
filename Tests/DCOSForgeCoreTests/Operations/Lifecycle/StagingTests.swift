import Testing

@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of staging, which unpacks DC/OS's packages in advance on a node or in a prepared layer.
@Suite(.limited(.cpu)) struct StagingTests {
  private static let agent = Samples.name("lxb001")

  /// Returns a simulated cluster whose installer is about as large as the real DC/OS installer.
  private func bench(seed: UInt64, preparations: Int? = nil) -> Bench {
    var bench = Bench(seed: seed)
    bench.spec.parallel.preparations = preparations
    bench.installerSize = 900_000_000
    return bench
  }

  private func records(_ report: RunReport, _ kind: StepKind) -> [StepRecord] {
    report.records.filter { $0.step.id.kind == kind }
  }

  /// Returns the nodes on which a step of this kind changed something.
  private func changed(_ report: RunReport, _ kind: StepKind) -> [String] {
    records(report, kind).filter { if case .changed = $0.outcome { true } else { false } }
      .compactMap(\.step.id.node?.description).sorted()
  }

  private func layers(_ bench: Bench) -> [String] { bench.volumes.filter(PreparedLayer.owns) }

  @Test func agentsUnpackPackagesAfterTheMastersAndInstallAfterTheQuorumIsVerified() throws {
    let report = try Bench(seed: 301).up()
    #expect(report.status == .success && changed(report, .stagePackages).count == 6)
    let stages = records(report, .stagePackages)
    let masters = stages.prefix(3)
    let agents = stages.suffix(3)
    #expect(masters.allSatisfy { $0.step.id.node?.description.hasPrefix("lxzk") == true })
    let gate = try #require(records(report, .quorum).first).ended
    let lastMaster = try #require(masters.last).ended
    #expect(agents.allSatisfy { $0.started >= lastMaster && $0.started < gate })
    #expect(records(report, .installAgent).allSatisfy { $0.started >= gate })
  }

  @Test func unpackingPackagesInAdvanceShortensUpAndCanBeDisabled() throws {
    var plain = Bench(seed: 302)
    plain.spec.dcos.stagesPackages = false
    let without = try plain.up()
    let with = try Bench(seed: 302).up()
    #expect(without.status == .success && records(without, .stagePackages).isEmpty)
    #expect(with.elapsed < without.elapsed * 0.9)
  }

  @Test func rebootWhileUnpackingPackagesInAdvanceProducesOnlyAWarning() throws {
    let bench = Bench(seed: 303, faults: [.reboot(Self.agent, during: StageRequest.name)])
    let report = try bench.up()
    #expect(report.status == .success)
    #expect(records(report, .stagePackages).flatMap(\.outcome.warnings).count == 1)
    #expect(try bench.node("lxb001").installedRole == .agent)
  }

  @Test func installerUploadOverlapsWithInstallingPrerequisites() throws {
    let report = try bench(seed: 304).up()
    let upload = try #require(records(report, .uploadInstaller).first)
    let yum = try #require(
      records(report, .prerequisites).first { $0.step.id.node == upload.step.id.node })
    #expect(upload.ended < yum.ended)
  }

  @Test func resultOfUpIncludesTheFinalHealthOfEveryNode() throws {
    let report = try Bench(seed: 305).up()
    #expect(report.health?.isHealthy == true && report.health?.nodes.count == 7)
  }

  // MARK: layers

  @Test func withTwoNodesPreparedAtATimeUpPreUnpacksPackagesInOneImageAndOnOneMaster() throws {
    let report = try bench(seed: 306, preparations: 2).up()
    #expect(report.status == .success && changed(report, .preparedLayer).count == 1)
    #expect(changed(report, .stagePackages) == ["lxzk02"])
  }

  @Test(arguments: [(50, 6), (60, 1)])
  func packagesGoIntoTheLayerIfAllNodesTogetherWouldUnpackEnough(mebibytes: Int64, unpacking: Int)
    throws
  {
    var bench = bench(seed: 306, preparations: 2)
    bench.installerSize = mebibytes << 20
    #expect(changed(try bench.up(), .stagePackages).count == unpacking)
  }

  @Test func upBuildsTheImageWithPreUnpackedPackagesOnAnAgentSoThatNoMasterWaits() throws {
    let bench = bench(seed: 307)
    let report = try bench.up()
    #expect(report.status == .success && changed(report, .preparedLayer) == ["lxb001"])
    #expect(changed(report, .stagePackages) == ["lxb002", "lxb003", "lxzk01", "lxzk02", "lxzk03"])
    let wipe = try bench.wipe(["lxb002"], rejoins: true)
    #expect(wipe.status == .success && records(wipe, .preparedLayer).isEmpty)
    #expect(changed(wipe, .stagePackages) == [] && changed(wipe, .prerequisites) == [])
  }

  @Test func upAfterDestroyReusesTheKeptImageWithPreinstalledSoftwareForEveryNode() throws {
    var bench = bench(seed: 308)
    try bench.up()
    let kept = layers(bench)
    for _ in 1...2 { try bench.destroy(keepingImage: true) }
    #expect(kept.count == 2 && layers(bench) == kept && bench.volumes.count == 3)
    bench.parameter = "resolvers: [1.1.1.1]"
    let report = try bench.up()
    #expect(report.status == .success && layers(bench) == kept)
    #expect(changed(report, .stagePackages) == [] && changed(report, .prerequisites) == [])
    try bench.destroy()
    #expect(bench.volumes == [])
  }

  @Test func upAfterARejectedConfigCompletesTheImageWithPreUnpackedPackages() throws {
    let bench = bench(seed: 309, preparations: 1)
    bench.cluster.plant(.generationRejected(parameter: "resolvers", message: "wrong"))
    let failed = try bench.up()
    #expect(failed.status == .step && changed(failed, .machine) == ["lxcm02"])
    #expect(layers(bench).count == 1)
    bench.cluster.removeFaults()
    let report = try bench.up()
    #expect(report.status == .success && changed(report, .stagePackages) == [])
  }

  @Test func destroyDeletesAHalfBuiltImageWithPreinstalledSoftwareButKeepsTheBaseImage() throws {
    let bench = bench(seed: 310)
    bench.cluster.plant(.generationRejected(parameter: "resolvers", message: "wrong"))
    try bench.up()
    try #require(layers(bench).count == 1)
    try bench.destroy(keepingImage: true)
    #expect(layers(bench) == [])
  }

  @Test(arguments: TestSize.sample(Stage.allCases.reversed()))
  func upCanStopAfterAnyPhaseAndContinueLater(_ stage: Stage) throws {
    let bench = bench(seed: 311, preparations: 2)
    #expect(try bench.up(until: stage).status == .success)
    #expect(try bench.up().status == .success)
  }

  @Test func outdatedImageWithPreinstalledSoftwareIsKeptUntilDeletedByName() throws {
    var bench = bench(seed: 312)
    try bench.up()
    let first = layers(bench)
    bench.spec.packages.dockerVersion = "17.06.2.ce"
    #expect(try bench.wipe(["lxb002"], rejoins: true).status == .success)
    #expect(layers(bench).count == 4, "lxb001 is on the first")
    try bench.destroy(keepingImage: true)
    bench.spec.packages.dockerVersion = "17.09.0.ce"
    #expect(try bench.up().status == .success)
    #expect(layers(bench).count == 6)
    let wanted = bench.wanted
    let unused = try Simulation.run(on: bench.cluster) { cluster in
      let disks = KeptDisks(wanted.spec, context: cluster.context())
      let unused = try await disks.list().layers.map(\.id.name)
      try await disks.delete(nil, keys: wanted.keys, delegate: UnattendedDelegate())
      #expect(try await disks.list().layers.count == 2, "--all spares the layers")
      try await disks.delete(unused, keys: wanted.keys, delegate: UnattendedDelegate())
      return unused
    }.value
    #expect(unused.count == 2)
    #expect(layers(bench).count == 2)
    #expect(Set(first).isDisjoint(with: layers(bench)))
  }

  /// The hypervisors build their layers in turn because they may share the pool's directory, and
  /// because the masters probe one agent on each hypervisor.
  @Test func hypervisorsBuildPreparedLayersInTurnAndOnlyIfNodeSetupParallelismIsLow() {
    var wanted = Samples.wanted(Samples.spec(on: 2)).withInstaller(size: 900_000_000)
    func builds() -> [PlannedStep] {
      Planner(wanted, observed: Samples.empty(on: 2)).plan().steps.filter {
        [.layerBuilder, .preparedLayer].contains($0.id.kind)
      }
    }
    #expect(builds().isEmpty)
    wanted.spec.parallel.preparations = 1
    #expect(builds().map(\.after) == [[], builds().prefix(1).map(\.id)])
  }

  // MARK: limits

  @Test func defaultParallelismGrowsWithTheProcessorCount() {
    func limits(_ processors: Int, _ change: (inout ParallelSpec) -> Void = { _ in }) -> [Int] {
      var parallel = ParallelSpec()
      change(&parallel)
      parallel.fillDefaults(processors: processors, emulates: false)
      return [parallel.installs, parallel.steps]
    }
    #expect(limits(2) == [10, 32] && limits(128) == [64, 192] && limits(4096) == [100, 300])
    #expect(limits(128) { $0.installs = 10 } == [10, 32])
    #expect(limits(128) { $0.steps = 32 } == [64, 32])
  }
}
