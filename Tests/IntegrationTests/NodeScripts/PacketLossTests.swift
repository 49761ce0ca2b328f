import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of how masters measure packet loss between each other, with a real `ping`.
@Suite(.limited(.io)) struct PacketLossTests {
  @Test(.needs(.sandbox), arguments: [true, false])
  func masterPingsItsPeersOnlyWhenRequested(_ pings: Bool) async throws {
    let master = Samples.spec.nodes(.master)[0]
    let peer = Samples.address("10.1.1.50")
    let request = HealthRequest(
      role: .master, address: master.address, peers: [peer], pingsPeers: pings, seconds: 60)
    let sandbox = try InstallSandbox()
    let result = try await sandbox.node.run(
      request.script, before: "ip address add \(peer)/32 dev lo")
    let echoes = try HealthReport(result, on: master.name).echoes
    #expect(Set(echoes.map(\.peer)) == (pings ? [peer] : []))
  }
}
