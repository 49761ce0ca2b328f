import ForgePlanning
import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of attaching to the serial console of a simulated VM.
@Suite(.limited(.cpu)) struct AttachTests {
  private func attach(
    _ name: String, typing keys: [String],
    meanwhile: @escaping @Sendable (SimulatedCluster) async throws -> Void = { _ in }
  ) throws -> (end: Attach.End, text: String) {
    let cluster = try SimulatedCluster.installed(until: .machines)
    let node = try #require(Samples.spec.nodes.first { $0.name == Samples.name(name) })
    return try Simulation.run(on: cluster) { cluster in
      let attach = Attach(Samples.spec, on: cluster.context().hypervisors)
      let console = try await attach.open(node)
      let (stream, continuation) = AsyncStream<[UInt8]>.makeStream()
      for key in keys { continuation.yield(Array(key.utf8)) }
      continuation.finish()
      let text = Locked<[UInt8]>([])
      async let end = attach.run(console, keys: stream) { bytes in
        text.withLock { $0 += bytes }
      }
      try await meanwhile(cluster)
      return (try await end, String(decoding: text.withLock { $0 }, as: UTF8.self))
    }.value
  }

  @Test func escapeKeyEndsTheConsoleSession() throws {
    #expect(try attach("lxb001", typing: ["ls\r", "\u{1D}rm"]).end == .left)
  }

  @Test func consoleSessionContinuesAfterEndOfInputAndEndsWhenTheVMStops() throws {
    let (end, text) = try attach("lxb001", typing: ["ls\r"]) { cluster in
      try await cluster.clock.sleep(for: .seconds(5))
      cluster.powerOff(Samples.name("lxb001"))
    }
    #expect(end == .stopped)
    #expect(text.contains("login:") && text.hasSuffix("ls\r"), "\(text)")
  }

  @Test func attachingToNodeWithoutAVMIsAnError() throws {
    let cluster = SimulatedCluster(seed: 7)
    let error = try Simulation.run(on: cluster) { cluster in
      await #expect(throws: ForgeError.self) {
        try await Attach(Samples.spec, on: cluster.context().hypervisors)
          .open(Samples.spec.nodes[0])
      }
    }.value
    #expect(error?.category == .hypervisor && error?.summary == "has no VM")
  }
}
