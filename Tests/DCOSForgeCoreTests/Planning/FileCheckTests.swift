import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples

/// Tests of how a plan treats a damaged or mismatched input file.
@Suite(.limited(.cpu)) struct FileCheckTests {
  private static let damage = ForgeError(.configuration, "is truncated")
  private static let faults: [@Sendable (inout WantedCluster) -> Void] = [
    { $0.image.damage = damage },
    { $0.installer.damage = damage },
    { $0.installer.publishedVersion = DCOSVersion(2, 2, 1) },
    { $0.installer.isEnterprise = true },
    { $0.bootFileErrors = [damage] },
    {
      $0.nginxArchive = LocalArtifact(bytes: [1])
      $0.nginxArchive?.tags = ["httpd:2"]
    },
  ]

  @Test(arguments: 0..<6) func badInputFileIsRefusedForANewClusterButOnlyWarnsForAnExistingOne(
    fault: Int
  ) {
    var wanted = Samples.wanted()
    let usual = Planner(wanted, observed: Samples.complete(wanted)).plan().warnings
    Self.faults[fault](&wanted)
    let new = Planner(wanted, observed: Samples.empty)
    #expect(new.plan().refusals.count == 1)
    let machines = Request(.up(.machines(of: wanted.spec.nodes.map(\.name))))
    #expect(Planner(wanted, observed: Samples.empty, machines).plan().refusals.count == 1)
    let plan = Planner(wanted, observed: Samples.complete(wanted)).plan()
    #expect(plan.refusals.isEmpty && !plan.hasChanges)
    #expect(plan.warnings.count == usual.count + 1)
  }

  @Test func baseImageThatEveryUserCanReadIsReportedWithTheCommandThatClosesIt() {
    let wanted = Samples.wanted()
    var observed = Samples.complete(wanted)
    let base = Blueprint(wanted).baseVolume
    var volume = VolumeRecord(
      name: base.name, capacity: base.capacity, allocation: base.capacity, modified: nil)
    for isReadable in [false, true] {
      volume.isWorldReadable = isReadable
      observed.only.files["/pool/\(base.name)"] = volume
      let warnings = Planner(wanted, observed: observed).plan().warnings
      #expect(warnings.contains { $0.contains("chmod 600 /pool/base-") } == isReadable)
    }
  }

  @Test func bootstrapNodeOfAnEarlierReleaseRecordsItsChecksumsWithoutGeneratingAgain() throws {
    var observed = Samples.complete()
    let bootstrap = Samples.name("lxcm02")
    guard case .facts(var facts)? = observed.nodes[bootstrap] else { throw Self.damage }
    facts.served = ServedFiles(installer: Samples.sum, others: [:])
    observed.nodes[bootstrap] = .facts(facts)
    #expect(Samples.plan(.up(), on: observed).steps.map(\.id.kind) == [.serve, .health])
  }
}
