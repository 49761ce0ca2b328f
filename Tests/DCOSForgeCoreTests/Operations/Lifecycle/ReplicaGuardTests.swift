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
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that the guard before a master's stop or wipe queries the Mesos log, CockroachDB and etcd,
/// even if their health checks are ignored.
@Suite(.limited(.cpu)) struct ReplicaGuardTests {
  private static let spec: ClusterSpec = {
    var spec = Samples.spec
    spec.dcos.version = DCOSVersion(2, 2, 1)
    return spec
  }()

  private var bench: Bench

  init() throws {
    bench = try .installed(Self.spec)
    bench.spec.ignoredChecks = ["mesos-master", "other-units", "node-checks"]
  }

  private func report(_ record: String, _ text: String, on master: String) {
    let json = NodeReport.line(record, HealthReport.OutcomeRecord(text: text))
    bench.cluster.plant(.reports(Samples.name(master), record: record, json: json))
  }

  private func stop(_ service: String, on master: String) {
    if service == "mesos" {
      bench.cluster.plant(.componentFails(Samples.name(master), .mesosMaster))
    } else {
      let unit = "Id=dcos-\(service).service\nLoadState=loaded\nActiveState=failed\n"
      report("units", unit, on: master)
    }
  }

  private func loseLog() {
    bench.cluster.plant(.replicaLost(Samples.name("lxzk02")), .replicaLost(Samples.name("lxzk03")))
  }

  @Test func wipeRefusesTheOnlyMasterWithTheMesosLogButAllowsAMasterWithoutIt() throws {
    loseLog()
    let changes = bench.cluster.state.changes
    let error = try #require(throws: ForgeError.self) { try bench.wipe(["lxzk01"]) }
    #expect(error.category == .refused && error.summary.contains("replicated log"))
    #expect(error.advice.contains("repair --auto") && !error.advice.contains("wipe --all"))
    #expect(bench.cluster.state.changes == changes)
    #expect(try bench.wipe(["lxzk02"]).status == .success)
  }

  @Test func resumedWipeRefusesToEraseTheLastReplicaOfTheMesosLog() throws {
    bench.commitWipe(Samples.name("lxzk01"))
    loseLog()
    #expect(
      try bench.up().records.contains { $0.step.id.kind == .quorumGuard && $0.failure != nil })
    #expect(try bench.metadata("lxzk01").generation == 1)
  }

  /// Existing machines have no VM metadata, so the one VM's looks like a first installation.
  @Test(arguments: [false, true])
  func wipeOfTheOnlyMasterVMIsRefusedIfItEndangersAQuorumWithPreexistingMachines(isCommitted: Bool)
    throws
  {
    var spec = Self.spec
    spec.network.mode = .bridge
    for index in 2...6 {
      let host = try #require(Samples.wanted().keys.hosts[spec.nodes[index].name])
      spec.nodes[index].existing = ExistingMachine(hostKey: host.key.publicBytes)
    }
    let bench = try Bench.installed(spec)
    bench.changeDomain("lxzk01") { $0.metadata?.reset(marks: [.quorum]) }
    bench.cluster.plant(.componentFails(Samples.name("lxzk02"), .mesosMaster))
    let refusal: ForgeError?
    if isCommitted {
      bench.commitWipe(Samples.name("lxzk01"))
      refusal = try bench.up().records.first { $0.step.id.kind == .quorumGuard }?.failure
    } else {
      refusal = #expect(throws: ForgeError.self) { try bench.wipe(["lxzk01"]) }
    }
    #expect(refusal?.summary.contains("replicated log") == true)
    #expect(try bench.metadata("lxzk01").generation == 1)
  }

  @Test(arguments: ["mesos", "etcd", "cockroach"])
  func whileOneMastersDatabaseIsDownOnlyThatMasterCanBeWiped(service: String) throws {
    stop(service, on: "lxzk02")
    let wipe = #expect(throws: ForgeError.self) { try bench.wipe(["lxzk01"]) }
    let off = #expect(throws: ForgeError.self) { try bench.power(.stop, ["lxzk01"]) }
    #expect(wipe?.observed.contains("lxzk02: ") == true && off?.observed == wipe?.observed)
    #expect(try bench.power(.restart, ["lxzk01"]).status == .timeout)
    #expect(try bench.node("lxzk01").isUp && bench.objects(of: "shut-down-domain").isEmpty)
    #expect(try bench.wipe(["lxzk02"]).status == .success)
  }

  @Test func whenEtcdHasNoQuorumAMasterCanBeStoppedButNotWiped() throws {
    for master in ["lxzk01", "lxzk02"] { stop("etcd", on: master) }
    expectError(.refused, "this would leave etcd without a majority") { try bench.wipe(["lxzk01"]) }
    #expect(try bench.power(.stop, ["lxzk01"]).status == .success)
  }

  @Test func statusReportsUnderReplicatedCockroachDBRangesAsASinglePointOfFailure() throws {
    report("checks", #"{"checks":{"cockroachdb_replication":{"status":2}}}"#, on: "lxzk02")
    let wanted = bench.wanted
    let health = try Simulation.run(on: bench.cluster) {
      await Status(wanted.spec, keys: wanted.keys, context: $0.context()).read()
    }.value
    #expect(health.singlePointOfFailure(of: wanted.spec)?.hasPrefix("CockroachDB") == true)
  }

  @Test func underReplicatedCockroachDBRangesBlockWipingAHealthyMasterButNotAFailedOne() throws {
    report("checks", #"{"checks":{"cockroachdb_replication":{"status":2}}}"#, on: "lxzk02")
    let error = #expect(throws: ForgeError.self) { try bench.wipe(["lxzk01"]) }
    #expect(error?.observed.hasPrefix("lxzk02: cockroachdb_replication") == true)
    stop("cockroach", on: "lxzk01")
    #expect(try bench.wipe(["lxzk01"]).status == .success)
  }
}
