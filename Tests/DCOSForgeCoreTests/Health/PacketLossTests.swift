import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of how pings between the masters are interpreted.
@Suite(.limited(.io)) struct PacketLossTests {
  /// Returns `ping`'s output for these sequence numbers from the address that ends in `host`.
  static func replies(from host: Int, _ numbers: [Int]) -> String {
    numbers.map { "64 bytes from 10.1.1.\(host): icmp_seq=\($0) ttl=64 time=0.4 ms\n" }.joined()
  }

  private static let lossy = (1...50).filter { !$0.isMultiple(of: 3) }

  private func sample(_ printed: [String: String]) -> HealthSample {
    var sample = HealthSample()
    for (name, text) in printed {
      let echoes = text.split(separator: "\n").compactMap(HealthReport.PingReply.init)
      sample.change(name) { $0.echoes = echoes }
    }
    return sample
  }

  /// The arguments are the sequence numbers of replies. In order, the peer is silent, is slow,
  /// starts late, replies twice, loses only four pings, and sends invalid numbers.
  @Test(arguments: [[], [1, 2], [40, 41], [2, 1, 1], [1, 6], [-9, 1, 1 << 62]])
  func harmlessPingPatternsAreNotReportedAsPacketLoss(_ numbers: [Int]) {
    let error = "From 10.1.1.49 icmp_seq=90 Destination Host Unreachable\n"
    #expect(sample(["lxzk01": Self.replies(from: 50, numbers) + error]).health.isHealthy)
  }

  @Test func masterThatLosesPingsWithAllPeersIsTheRootCause() {
    let first = Self.replies(from: 49, [1, 7])
    let second = Self.replies(from: 50, Self.lossy)
    let third = Self.replies(from: 51, Self.lossy)
    #expect(
      sample(["lxzk01": third, "lxzk02": third, "lxzk03": first + second]).health.summary
        == "degraded: firewall on lxzk03: 5 of 7 pings to 10.1.1.49 were lost; "
        + "16 of 50 pings to 10.1.1.50 were lost")
  }

  @Test func packetLossBetweenMastersIsBlamedOnTheOneWithAnIptablesDropRule() {
    var sample = sample(["lxzk01": Self.replies(from: 50, Self.lossy)])
    sample.change("lxzk02") {
      $0.filter = .init(text: "-A INPUT -m statistic --mode random --probability 0.3 -j DROP\n")
    }
    #expect(sample.health.firstCause?.description == "firewall on lxzk02")
  }

  @Test func icmpRateLimitIsNotReportedAsPacketLoss() {
    var sample = sample(["lxzk01": Self.replies(from: 50, Self.lossy)])
    sample.change("lxzk02") {
      $0.filter = .init(text: "-A INPUT -p icmp -m limit --limit 1/sec -j ACCEPT\n")
    }
    #expect(sample.health.isHealthy)
  }
}
