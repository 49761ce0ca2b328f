import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of how nodes check that they can reach each other, with a real `ping`.
@Suite(.limited(.io)) struct ReachReportTests {
  private let node = Samples.name("lxb001")

  /// In the sandbox's network namespace, only the loopback address responds.
  @Test(.needs(.sandbox)) func nodesPingCheckDistinguishesAReachablePeerFromAnUnreachableOne()
    async throws
  {
    let peers = ["127.0.0.1", "192.0.2.7"].map(Samples.address)
    let sandbox = try NodeSandbox()
    let result = try await sandbox.run(
      ReachRequest(peers).script)
    let report = try ReachReport(result, on: node)
    let answers = Dictionary(uniqueKeysWithValues: report.peers.map { ($0.address, $0) })
    #expect(answers["127.0.0.1"]?.large == true)
    #expect(answers["192.0.2.7"]?.small == false)
  }
}
