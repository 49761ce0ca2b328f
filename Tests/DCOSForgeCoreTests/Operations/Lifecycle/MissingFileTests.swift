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
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of a running cluster whose image and installer are missing from the workstation.
@Suite(.limited(.cpu)) struct MissingFileTests {
  private static let gone = MissingFile(ForgeError(.configuration, "was not found"))

  private let bench: Bench

  init() throws {
    var bench = try Bench.installed()
    bench.missing = [.image: Self.gone, .installer: Self.gone]
    self.bench = bench
  }

  /// Returns the wipe's error, after checking that neither the cluster nor the keys changed.
  private func refusal(wiping name: String, rejoins: Bool, _ bench: Bench) throws -> ForgeError {
    let changes = bench.cluster.state.changes
    let keys = bench.ring.all
    let error = try #require(throws: ForgeError.self) { try bench.wipe([name], rejoins: rejoins) }
    #expect(error.exitStatus == .configuration && error.needs(.provideFile))
    #expect(bench.cluster.state.changes == changes && bench.ring.all == keys)
    return error
  }

  @Test func planIsEmptyAndUpStartsAStoppedClusterWithoutTheImageAndInstallerFiles() throws {
    let plan = try bench.plan()
    #expect(!plan.hasChanges && plan.refusals.isEmpty && plan.unseen.isEmpty)
    try bench.power(.stop)
    #expect(try bench.up().status == .success)
  }

  @Test func wipeReinstallsAnAgentEvenIfTheLocalImageAndInstallerFilesAreMissing() throws {
    #expect(try bench.wipe(["lxb001"], rejoins: true).status == .success)
    var inputs: [String] = []
    for case .taskStarted(_, let task as InstallRequest) in bench.cluster.state.trace.map(\.kind) {
      inputs.append(task.installation.inputs)
    }
    #expect(inputs.last == Blueprint(Samples.wanted()).generation.inputs)
    #expect(try bench.metadata("lxb001").parts[.image] == bench.metadata("lxb002").parts[.image])
  }

  @Test(arguments: [false, true]) func wipeRefusesTheBootstrapNodeWhileTheInstallerIsMissing(
    rejoins: Bool
  ) throws {
    let bootstrap = try #require(bench.spec.bootstrap).name
    #expect(try refusal(wiping: "\(bootstrap)", rejoins: rejoins, bench).next.count == 1)
  }

  @Test func wipeWithoutTheInstallerFileRefusesAndAdvisesStartingTheStoppedBootstrapNode() throws {
    let bootstrap = try #require(bench.spec.bootstrap).name
    bench.cluster.powerOff(bootstrap)
    let error = try refusal(wiping: "lxb001", rejoins: true, bench)
    #expect(error.next.first?.arguments == "start \(bootstrap)")
  }

  @Test func planRefusesANewImageChecksumInTheClusterFileWhileTheImageFileIsMissing() throws {
    var bench = bench
    bench.missing[.image]?.sum = SHA256Sum(hashing: [9])
    #expect(try bench.plan().refusals.first?.advice.contains("\(Samples.sum)") == true)
    _ = try refusal(wiping: "lxb001", rejoins: false, bench)
  }

  @Test func missingFileIsDownloadedOnlyWhenAStepNeedsIt() throws {
    var wanted = bench.wanted
    for file in InputFile.allCases { wanted.missing[file]?.isDownloadable = true }
    let report = try Simulation.run(on: bench.cluster) { [wanted, ring = bench.ring] cluster in
      var context = cluster.context()
      context.download = { (file) async throws(ForgeError) in
        guard file == .installer else { throw ForgeError(.internalFault, "not needed") }
        return Samples.wanted().installer
      }
      let request = Request(.wipe([Samples.name("lxcm02")], .cluster(until: .health)))
      return try await Workflow(request, wanted, context: context).run(
        delegate: UnattendedDelegate(ring: ring))
    }.value
    #expect(report.status == .success)
  }

  @Test func repairStartsVMsEvenIfTheGenconfDirectoryIsMissing() throws {
    var wanted = bench.wanted
    wanted.genconf = GenconfFiles(config: [], ipDetect: "")
    wanted.setMissing(.genconf, Self.gone)
    try bench.power(.stop)
    let report = try Simulation.run(on: bench.cluster) { [wanted] in
      try await Workflow(Request(.repair()), wanted, context: $0.context()).run(
        delegate: UnattendedDelegate())
    }.value
    #expect(report.status == .success && report.plan.steps.contains { $0.id.kind == .start })
  }
}
