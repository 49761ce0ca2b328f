import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of how health checks interpret DC/OS 2.2.1's Exhibitor, ZooKeeper and check runner.
@Suite(.limited(.cpu)) struct DaemonAnswerTests {
  private static let unit = "dcos-exhibitor.service"
  private static let refused = ZooKeeperResponse.unreachable("connection refused")

  @Test(arguments: [
    (0, false, 10, FaultCode.exhibitorStarting), (1, true, 40, .exhibitorStarting),
    (2, true, 900, .exhibitorStarting), (0, false, 900, .exhibitorDown),
    (1, false, 900, .exhibitorDown),
  ])
  func exhibitorIsReportedAsStartingOrDownByStatusCodeAndUnitAge(
    code: Int, serves: Bool, age: Int, fault: FaultCode
  ) {
    var sample = HealthSample()
    sample.exhibitor("lxzk02", code: code)
    sample.change("lxzk02") { report in
      report.ages[Self.unit] = Int64(age)
      if !serves { report.zooKeeper = Self.refused }
    }
    #expect(sample.health.faultCode == fault)
  }

  @Test(arguments: [("lxzk03", unit), ("lxb001", "dcos-mesos-slave.service")])
  func stoppedUnitOutranksStartingUnitAsRootCause(node: String, unit: String) throws {
    var sample = HealthSample()
    sample.exhibitor("lxzk01", code: 1)
    sample.change("lxzk01") { $0.ages[Self.unit] = 40 }
    sample.change(node) { $0.units[unit]?.active = "inactive" }
    let cause = try #require(sample.health.firstCause)
    #expect(cause.node == Samples.name(node))
    #expect(sample.health.startup(of: cause.component, on: cause.node) == nil)
  }

  @Test(arguments: ["lxzk01", "lxzk03"])
  func lostReplicatedLogIsDiagnosedEvenWhenAClockIsUnsynchronized(node: String) {
    var sample = HealthSample()
    for name in ["lxzk02", "lxzk03"] {
      sample.change(name) { $0.hasEmptyReplica = true }
      sample.answer(name, .mesosMaster) { $0.text.replace("1.0", with: "0.0") }
    }
    sample.change(node) { $0.clock?.isSynchronised = false }
    #expect(sample.check(.clock, on: node)?.state == .fail)
    #expect(sample.health.verdict == .down && sample.health.faultCode == .replicatedLogLost)
  }

  @Test func timedOutDetectIPCheckIsAWarningThatNamesTheTimeout() {
    var sample = HealthSample()
    let text = #"""
      {"status":3,"checks":{"ip_detect_script":{"status":3,"output":
      "Error executing detect_ip check /opt/mesosphere/bin/detect_ip: signal: killed\n"}}}
      """#
    sample.change("lxb001") { $0.checks = .init(status: 3, text: text) }
    let check = sample.check(.nodeChecks, on: "lxb001")
    #expect(check?.state == .warn && check?.evidence.contains(" 1 s ") == true)
  }

  @Test func adviceForAMachineThatDcosforgeDidNotCreateNeverMentionsVirsh() {
    var node = Samples.spec.nodes(.master)[0]
    node.existing = ExistingMachine(hostKey: [])
    for fault in KnownFaults.machines + KnownFaults.nodes {
      let fault = fault.addressed(to: node, domain: "d", uri: "u")
      let command = fault.command?.description ?? ""
      #expect(
        !(fault.fix + command + fault.next.text).contains("virsh"),
        "\(fault.id)")
    }
  }

  private func diagnosis(masters: Int, _ message: String, serves: Bool) throws -> Diagnosis {
    let bench = try Bench.installed(Samples.cluster(masters: masters, agents: 1, publicAgents: 0))
    let spec = bench.spec
    let keys = bench.wanted.keys
    let master = Samples.name("m1")
    bench.cluster.plant(.componentFails(master, .exhibitor))
    if !serves { bench.cluster.plant(.zooKeeperRefuses(on: master)) }
    bench.cluster.log(master, unit: Self.unit, message)
    return try Simulation.run(on: bench.cluster) {
      await Diagnose(spec, keys: keys, context: $0.context(of: spec), redaction: Redaction()).run()
    }.value
  }

  @Test(arguments: [false, true]) func corruptZooKeeperDataIsDiagnosedOnlyWhenTheServerIsNotServing(
    serves: Bool
  ) throws {
    let message = "[myid:1] ERROR [main:QuorumPeer@693] - Unable to load database on disk"
    let fault = try diagnosis(masters: 3, message, serves: serves).fault
    #expect((fault?.id == "zookeeper-data") != serves)
  }

  @Test func corruptZooKeeperDataOnSingleMasterSuggestsRestoringABackup() throws {
    let message = """
      [myid:] ERROR [main:ZooKeeperServerMain@66] - Unexpected exception, exiting abnormally \
      java.io.IOException: CRC check failed
      \tat org.apache.zookeeper.server.ZKDatabase.loadDataBase(ZKDatabase.java:217)
      """
    #expect(try diagnosis(masters: 1, message, serves: false).next == [.restoreBackup])
  }
}

extension Fault {
  static func zooKeeperRefuses(on master: NodeName) -> Fault {
    let answer = ZooKeeperResponse.Record(server: "", status: 1, error: "Connection refused")
    return .reports(
      master, record: "zookeeper", json: String(NodeReport.line("zookeeper", answer).dropLast()))
  }
}
