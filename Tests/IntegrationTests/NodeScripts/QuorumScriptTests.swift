import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the script that reads the ZooKeeper quorum, against stub servers.
@Suite(.limited(.io), .needs(.sandbox)) struct QuorumScriptTests {
  private let sandbox: InstallSandbox
  private let master = Samples.spec.nodes(.master)[0]

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
  }

  @Test(arguments: [false, true])
  func quorumScriptReportsStateOfEveryZooKeeperServer(onCoreOS: Bool) async throws {
    if onCoreOS { try sandbox.node.imitateCoreOS() }
    let status =
      #"[{"code":3,"description":"serving","hostname":"10.1.1.49","isLeader":true}]"#
    try sandbox.answer("10.1.1.49:8181", "/exhibitor/v1/cluster/status", status)
    // All stub servers run in one sandbox. Of the master addresses that the sandbox has, the quorum
    // script treats the last as its own.
    let addresses = ["10.1.1.50", "10.1.1.51", "10.1.1.52", "10.1.1.49"].map(Samples.address)
    let result = try await sandbox.node.run(
      QuorumRequest(masters: addresses).script,
      before: sandbox.start("zookeeper", "10.1.1.49:2181", "Zxid: 0x2\nMode: leader\n")
        + sandbox.start("zookeeper", "10.1.1.50:2181")
        + sandbox.start("http", "10.1.1.49:8181") + "ip address add 10.1.1.51/32 dev lo")
    let reading = try QuorumReport(result, on: master.name)
    #expect(reading.observer == addresses[3])
    #expect(
      addresses.map { reading.servers[$0] } == [
        .hanging, .unreachable("connection refused"),
        .unreachable("Network is unreachable"), .serving(.leader, zxid: "0x2"),
      ])
    #expect(
      reading.exhibitor
        == .servers([
          .init(hostname: "10.1.1.49", code: 3, description: "serving", isLeader: true)
        ]))
  }

  @Test(arguments: [false, true])
  func quorumScriptReportsConnectionResetAsUnreachable(onCoreOS: Bool) async throws {
    if onCoreOS { try sandbox.node.imitateCoreOS() }
    let result = try await sandbox.node.run(
      QuorumRequest(masters: [master.address]).script,
      before: sandbox.start("reset", "10.1.1.49:2181"))
    let reading = try QuorumReport(result, on: master.name)
    #expect(reading.servers[master.address] == .unreachable("Connection reset by peer"))
  }

  @Test(arguments: [("STATIC", "localhost"), ("ZK", "localhost"), ("STATIC", "other")])
  func quorumScriptReportsAStaticBackendOnlyIfExhibitorCanReachZooKeeper(
    backend: String, name: String
  ) async throws {
    try sandbox.node.write("opt/mesosphere/etc/exhibitor", "EXHIBITOR_BACKEND=\(backend)\n")
    try sandbox.node.write("etc/hosts", "10.1.1.49 \(name)\n")
    let answer = "Mode: leader\nzk_server_state\tleader\nzk_synced_followers\t2\n"
    let result = try await sandbox.node.run(
      QuorumRequest(masters: [master.address]).script,
      before: sandbox.start("zookeeper", "10.1.1.49:2181", answer))
    let reading = try QuorumReport(result, on: master.name)
    #expect(reading.hasStaticBackend == (backend == "STATIC" && name == "localhost"))
    #expect(reading.syncedFollowers == (name == "localhost" ? 2 : nil))
  }

  @Test func quorumScriptSkipsExhibitorOnNodeWhoseAddressIsNotInMasterList() async throws {
    let result = try await sandbox.node.run(
      QuorumRequest(masters: [Samples.address("10.1.1.4")]).script)
    let reading = try QuorumReport(result, on: master.name)
    #expect(reading.observer == nil && reading.exhibitor == .failed("not queried"))
  }
}
