import FoundationEssentials
import Testing

@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that read the health of a large simulated cluster.
@Suite(.limited(.cpu)) struct StatusTests {
  /// DC/OS is not installed, which is faster, and a node without it returns as much health data.
  @Test(
    .enabled(if: TestSize.isLarge, "slow: make test-long"),
    arguments: [1000, 5000])
  func statusOfThousandsOfNodesTakesUnderTenSeconds(count: Int) throws {
    var spec = Samples.spec
    spec.network.cidr = Samples.must(IPv4Network("10.1.0.0/16"))
    for index in 1...(count - spec.nodes.count) {
      spec.nodes.append(
        NodeSpec(
          name: Samples.name("big\(index)"), role: .agent,
          address: IPv4Address(rawValue: 0x0A01_0200 + UInt32(index))))
    }
    let host = HostFacts(
      name: "big", version: "simulation", processors: 4000, freeMemory: .gibibytes(64_000),
      offersKVM: true)
    let cluster = SimulatedCluster(seed: 40, host: host)
    let wanted = Samples.wanted(spec)
    #expect(
      try Simulated.up(on: cluster, wanted: wanted, until: .machines).report.status == .success)
    let before = Self.peakMemory()
    let began = ContinuousClock.now
    let health = try Simulation.run(on: cluster) { [spec] in
      await Simulated.status($0, spec, wanted.keys).read()
    }.value
    let lines = StatusText(spec, health).lines
    let took = ContinuousClock.now - began
    #expect(health.nodes.count == count && lines.count > count)
    #expect(health.nodes.allSatisfy { $0[.ssh]?.state == .ok })
    print("\(count) nodes: \(took), \((Self.peakMemory() - before) >> 10) MiB more")
    #expect(took < .seconds(10))
  }

  /// Returns the peak resident memory of this process, in KiB.
  private static func peakMemory() -> Int {
    let status = (try? String(contentsOfFile: "/proc/self/status", encoding: .utf8)) ?? ""
    let line = status.split(separator: "\n").first { $0.hasPrefix("VmHWM:") }
    return line?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
  }
}
