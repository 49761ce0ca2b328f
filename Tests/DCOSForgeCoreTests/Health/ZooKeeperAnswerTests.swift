import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct ZooKeeperAnswerTests {
  static let srvr = """
    Zookeeper version: 3.4.10-39d3a4f269333c922ed3db283be479f9deacaa0f, built on 03/23/2017 10:13 \
    GMT
    Latency min/avg/max: 0/0/11
    Received: 34
    Sent: 33
    Connections: 1
    Outstanding: 0
    Zxid: 0x100000003
    Mode: follower
    Node count: 4

    """

  @Test func zooKeeperModeIsParsedOnlyFromACompleteSrvrResponse() {
    func answer(_ text: String, status: Int = 0, error: String = "") -> ZooKeeperResponse {
      ZooKeeperResponse(.init(server: "10.1.1.49", status: status, text: text, error: error))
    }
    #expect(answer(Self.srvr) == .serving(.follower, zxid: "0x100000003"))
    #expect(
      answer(Self.srvr.replacing("follower", with: "leader"))
        == .serving(.leader, zxid: "0x100000003"))
    #expect(answer("This ZooKeeper instance is not currently serving requests\n") == .notServing)
    // The reply `imok`, an unknown mode and a timeout say nothing about a ZooKeeper server's role
    // in the quorum.
    #expect(answer("imok").mode == nil)
    #expect(answer("Zxid: 0x1\nMode: observer\n").mode == nil)
    #expect(answer(Self.srvr, status: 124).mode == nil)
    #expect(answer("", status: 124) == .unreachable("timed out"))
    let refused = "_: connect: Connection refused\n_: line 1: /dev/tcp/x/2181: Connection refused"
    #expect(answer("", status: 1, error: refused) == .unreachable("connection refused"))
    #expect(
      answer("", status: 1, error: "bash: /dev/tcp/10.1.1.50/2181: No route to host")
        == .unreachable("No route to host"))
    #expect(answer("") == .unreachable("connection closed without a response"))
    #expect(answer("HTTP/1.1 400 Bad Request") == .garbled("HTTP/1.1 400 Bad Request"))
  }

  @Test func exhibitorServerListIsParsedAndOtherResponsesAreFailures() {
    let text =
      #"[{"code":3,"description":"serving","hostname":"10.1.1.50","isLeader":true},"#
      + #"{"code":1,"hostname":"10.1.1.49"}]"#
    #expect(
      ExhibitorResponse(HTTPResult(url: "x", text: text))
        == .servers([
          .init(hostname: "10.1.1.49", code: 1, description: "code 1", isLeader: false),
          .init(hostname: "10.1.1.50", code: 3, description: "serving", isLeader: true),
        ]))
    for reading in [
      HTTPResult(status: 7, http: 0, url: "x"), HTTPResult(http: 500, url: "x"),
      HTTPResult(url: "x", text: "<html>"), HTTPResult(url: "x", text: #"{"a":1}"#),
    ] {
      guard case .failed = ExhibitorResponse(reading) else {
        Issue.record("\(reading) was taken for an answer")
        continue
      }
    }
  }

  @Test func mastersZooKeeperProbeOutputIsParsedAndRejectedIfTruncated() throws {
    var lines = NodeReport.line("observer", QuorumReport.ObserverRecord(address: "10.1.1.49"))
    lines += NodeReport.line(
      "zookeeper", ZooKeeperResponse.Record(server: "10.1.1.49", text: Self.srvr))
    lines += NodeReport.line(
      "zookeeper", ZooKeeperResponse.Record(server: "10.1.1.50", status: 124))
    let reading = try QuorumReport(
      CommandResult(status: .exited(0), standardOutput: lines + NodeReport.end),
      on: Samples.name("lxzk01"))
    #expect(reading.observer == Samples.address("10.1.1.49"))
    #expect(reading.servers[Samples.address("10.1.1.49")]?.mode == .follower)
    #expect(reading.exhibitor == .failed("not queried"))
    expectError(.step, "was interrupted") {
      try QuorumReport(
        CommandResult(status: .exited(0), standardOutput: lines), on: Samples.name("lxzk01"))
    }
  }
}
