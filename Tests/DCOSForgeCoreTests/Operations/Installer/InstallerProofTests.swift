import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of how `up` verifies a DC/OS installer that was recovered from a node.
@Suite(.limited(.cpu)) struct InstallerProofTests {
  private var bench: Bench

  init() throws { bench = try .installed() }

  private var recovered: WantedCluster {
    var wanted = bench.wanted
    wanted.installer = LocalArtifact(bytes: Array("recovered".utf8))
    wanted.installer.recoveredVersion = wanted.spec.dcos.version
    return wanted
  }

  private func steps(of wanted: WantedCluster) throws -> [StepKind] {
    let report = try Simulated.up(on: bench.cluster, wanted: wanted).report
    #expect(report.status == .success)
    return report.records.map(\.step.id.kind)
  }

  @Test func switchingBetweenOriginalInstallerAndOneRecoveredFromANodeChangesOnlyBootstrapNode()
    throws
  {
    #expect(try steps(of: recovered) == [.uploadInstaller, .generate, .serve, .health])
    #expect(try steps(of: recovered) == [.health])
    #expect(try steps(of: recovered.adding("dns_search: a.example")).contains(.upgradeMasters))
    #expect(
      try steps(of: bench.wanted.adding("dns_search: a.example")) == [
        .uploadInstaller, .generate, .serve, .health,
      ])
    let files = try bench.node("lxcm02").files.keys
    #expect(files.contains("/root/dcos/dcos_generate_config.recovered.sh"))
    #expect(files.contains { $0.hasPrefix("/root/dcos/proof/dcos-config--setup_") })
  }

  @Test func upRefusesAnInstallerThatDoesNotReproduceTheRunningConfiguration() throws {
    let before = try ["lxcm02", "lxzk01"].map(bench.node)
    bench.cluster.plant(.wrongInstaller)
    let report = try Simulated.up(on: bench.cluster, wanted: recovered.adding("dns_search: a.b"))
      .report
    #expect(report.status == .refused)
    #expect(report.records.compactMap(\.failure?.summary).first?.contains("not reproduce") == true)
    #expect(try bench.node("lxcm02").generated?.inputs == before[0].generated?.inputs)
    #expect(try bench.node("lxzk01").installedFrom == before[1].installedFrom)
  }

  @Test func planRefusesAnInstallerThatWasRecoveredFromANodeOfAnotherDCOSVersion() {
    var wanted = recovered
    wanted.installer.recoveredVersion = DCOSVersion(2, 2, 1)
    let refusals = Planner(wanted, observed: Samples.empty).plan().refusals
    #expect(refusals.map(\.summary) == ["installer version mismatch"])
  }

  @Test func upAcceptsAnInstallerThatDiffersFromConfiguredVersionIfTheClusterAlreadyUsesIt() throws
  {
    var wanted = bench.wanted.adding("dns_search: a.example")
    wanted.installer.publishedVersion = DCOSVersion(2, 2, 1)
    #expect(try steps(of: wanted).contains(.generate))
  }

  @Test func wipingAllNodesIsRefusedUntilAnInstallerRecoveredFromThemIsVerified() {
    let blueprint = Blueprint(recovered)
    let all = bench.spec.nodes.map(\.name)
    let before = Samples.complete(bench.wanted)
    #expect(blueprint.unverifiedInstallerRefusal(wiping: Set(all), before) != nil)
    #expect(blueprint.unverifiedInstallerRefusal(wiping: Set(all.dropLast()), before) == nil)
    #expect(
      blueprint.unverifiedInstallerRefusal(wiping: Set(all), Samples.complete(recovered)) == nil)
    #expect(Blueprint(bench.wanted).unverifiedInstallerRefusal(wiping: Set(all), before) == nil)
  }

  @Test mutating func newClusterSkipsVerificationOfARecoveredInstaller() throws {
    bench = Bench(seed: 47)
    bench.cluster.plant(.wrongInstaller)
    #expect(try steps(of: recovered).contains(.installMaster))
  }

  @Test func verifyingARecoveredInstallerUsesTheNodesConfiguredFilePathsOnlyInsideGenconf() throws {
    var about = NodeDescription.Record(hostname: "", address: "")
    var active = ActiveConfiguration()
    about.packages = "/opt/mesosphere/packages/custom-check-bins--1\n"
    let config = """
      ip_detect_filename: /genconf/./my.detect
      ip6_detect_filename: genconf/../../etc/passwd
      custom_check_bins_dir: genconf/checks/
      """
    active.files = ["config": Array(config.utf8), "detect_ip": [1], "detect_ip6": [2]]
    active.checkPrograms = ["a b": Samples.sum]
    active.record.id = "dcos-config--setup_1"
    let installation = bench.cluster.state.installation(of: try bench.node("lxzk01"))
    let text = NodeDescription.text(about, installation, active)
    let node = try NodeDescription(
      CommandResult(status: .exited(0), standardOutput: text), on: Samples.name("n"))
    let proof = try InstallerVerification(node, of: Samples.name("lxzk01"))
    #expect(proof.files == ["genconf/config.yaml": Array(config.utf8), "genconf/my.detect": [1]])
    #expect(
      proof.checkPrograms == ["genconf/checks/a b": "/opt/mesosphere/active/custom-check-bins/a b"])
  }
}
