import ForgeSupport
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of the cluster file's `health.ignore` key.
@Suite(.limited(.cpu)) struct IgnoredCheckTests {
  private static let master = Samples.name("lxzk02")
  private static let finding = "jobs on lxzk02: fail: dcos-metronome.service keeps failing"

  private func bench(ignoring checks: [HealthComponent], _ faults: FaultPlan = .none) -> Bench {
    var spec = Samples.spec
    spec.ignoredChecks = checks.map(\.rawValue)
    return Bench(seed: 72, spec: spec, faults: faults)
  }

  private func installed(ignoring checks: [HealthComponent]) throws -> Bench {
    var bench = try Bench.installed()
    bench.spec.ignoredChecks = checks.map(\.rawValue)
    return bench
  }

  private func diagnose(_ bench: Bench) throws -> Diagnosis {
    let wanted = bench.wanted
    return try Simulation.run(on: bench.cluster) {
      await Diagnose(wanted.spec, keys: wanted.keys, context: $0.context(), redaction: Redaction())
        .run()
    }.value
  }

  @Test func upFailingAHealthCheckAdvisesAddingItToHealthIgnoreAndThenSucceeds() throws {
    var bench = bench(ignoring: [], [.componentFails(Self.master, .jobs)])
    let advice = try bench.up().records.compactMap(\.failure?.advice)
    #expect(
      advice.count == 1 && advice.allSatisfy { $0.contains("add jobs to health.ignore") })
    bench.spec.ignoredChecks = ["jobs"]
    let report = try bench.up()
    #expect(report.status == .success)
    let lines = RunSummary(bench.spec, report).lines
    #expect(lines.contains { $0.contains("is healthy, ignoring jobs; \(Self.finding)") })
  }

  @Test func everyOutputFormatShowsTheResultOfAnIgnoredCheck() throws {
    let bench = bench(ignoring: [.jobs], [.componentFails(Self.master, .jobs)])
    try bench.up()
    let diagnosis = try diagnose(bench)
    let spec = bench.spec
    let health = diagnosis.health
    #expect(health.isHealthy && health.nodes.allSatisfy { $0.state == .ok })
    let lines = StatusText(spec, health).lines
    #expect(lines.contains { $0.hasPrefix("ignored  \(Self.finding)") })
    #expect(lines.last == "\(spec.name) is healthy, ignoring jobs")
    let record = StatusRecord(spec, health, at: 0).nodes[1].components.first { $0.name == "jobs" }
    #expect(record?.state == "ignored" && record?.evidence.hasPrefix("fail: ") == true)
    let samples = StatusMetrics(spec, health, at: 0).text.split(separator: "\n")
      .filter { $0.contains(#"node="lxzk02",role="master",component="jobs""#) }
    #expect(samples.map { $0.prefix { $0 != "{" } } == ["dcosforge_ignored_component_state"])
    #expect(samples.allSatisfy { $0.hasSuffix(" 3.0") })
    let page = ClusterPage(spec, diagnosis, RunHistory([], gaps: []), at: 0, without: Redaction())
    #expect(page.document.contains("<td>ignored</td><td>fail: dcos-metronome.service"))
    #expect(DiagnosisResult(spec, diagnosis, at: 0).lines.contains { $0.contains("IGNORED") })
  }

  @Test func checksThatAreNotIgnoredStillDegradeTheCluster() throws {
    let bench = try installed(ignoring: [.marathon])
    bench.cluster.plant(
      .componentFails(Self.master, .marathon), .componentFails(Self.master, .jobs))
    let health = try diagnose(bench).health
    #expect(health.verdict == .degraded && health.firstCause?.description == "jobs on lxzk02")
  }

  @Test func quorumVerificationFailsEvenWhenAllHealthChecksAreIgnored() throws {
    let bench = bench(ignoring: HealthComponent.allCases, [.portsBlocked(Self.master)])
    let failed = try bench.up().records.filter { $0.failure != nil }.map(\.step.id.kind)
    #expect(failed == [.quorum])
    #expect(try bench.node("lxb001").dcos == .absent)
  }

  @Test func wipeThatWouldBreakTheQuorumIsRefusedEvenWhenAllHealthChecksAreIgnored() throws {
    let bench = try installed(ignoring: HealthComponent.allCases)
    bench.cluster.plant(.portsBlocked(Self.master))
    let refusal = #expect(throws: ForgeError.self) { try bench.wipe(["lxzk01"]) }
    #expect(refusal?.category == .refused)
    for name in ["lxzk02", "lxzk03"] {
      bench.cluster.plant(.componentFails(Samples.name(name), .mesosMaster))
    }
    let health = try diagnose(bench).health
    #expect(health.verdict == .down && health.firstCause != nil && health.ignoreAdvice().isEmpty)
  }

  @Test func diagnoseNeverAdvisesIgnoringAFailedMesosMaster() throws {
    let bench = try installed(ignoring: [])
    bench.cluster.plant(.componentFails(Self.master, .mesosMaster))
    let health = try diagnose(bench).health
    #expect(health.verdict == .degraded && health.firstCause?.component == .mesosMaster)
    #expect(health.ignoreAdvice().isEmpty)
  }

  @Test func healthIsUnknownWhenTwoMesosMastersTimeOutEvenIfThatCheckIsIgnored() {
    var sample = HealthSample()
    for name in ["lxzk02", "lxzk03"] { sample.answer(name, .mesosMaster) { $0.status = 28 } }
    let health = ClusterHealth(
      sample.seen, nodes: sample.nodes, version: sample.version, ignoring: ["mesos-master"])
    #expect(health.verdict == .unknown)
  }

  @Test func upgradeStopsNoMasterWhileCockroachDBIsDownOnTheOthers() throws {
    var bench = bench(ignoring: HealthComponent.allCases)
    bench.spec.dcos.version = DCOSVersion(1, 13, 9)
    try bench.up()
    let units = HealthReport.OutcomeRecord(
      text: "Id=dcos-cockroach.service\nLoadState=loaded\nActiveState=failed\n")
    for master in bench.spec.nodes(.master) {
      bench.cluster.plant(
        .reports(master.name, record: "units", json: NodeReport.line("units", units)))
    }
    let wanted = bench.wanted.adding("resolvers: [1.1.1.1]")
    let failures = try Simulated.up(on: bench.cluster, wanted: wanted).report.records
      .compactMap(\.failure?.observed)
    #expect(failures == ["lxzk02: dcos-cockroach.service is not active"])
  }

  @Test func upgradeHaltsAfterOneFailedMasterEvenWhenAllChecksAreIgnored() throws {
    let masters = Samples.spec.nodes(.master).map(\.name)
    let bench = try installed(ignoring: HealthComponent.allCases)
    for name in masters { bench.cluster.plant(.upgradeFails(name, .start)) }
    let wanted = bench.wanted.adding("resolvers: [1.1.1.1]")
    let failures = try Simulated.up(on: bench.cluster, wanted: wanted).report.records
      .compactMap(\.failure?.summary)
    #expect(failures == ["did not recover after its upgrade"])
    #expect(bench.cluster.state.faults.count { "\($0)".hasPrefix("upgradeFails") } == 2)
  }
}
