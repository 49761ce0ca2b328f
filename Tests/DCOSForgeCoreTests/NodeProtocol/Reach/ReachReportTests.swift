import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of the check that nodes on different hypervisors can reach each other.
@Suite(.limited(.io)) struct ReachReportTests {
  private let node = Samples.name("lxb001")
  private let peer = Samples.spec.nodes[1]

  private func failure(_ change: (inout ReachReport.Record) -> Void) throws -> String? {
    var record = ReachReport.Record(
      address: peer.address.description, small: true, large: true, hardware: peer.mac.description)
    change(&record)
    let result = CommandResult(status: .exited(0), standardOutput: ReachReport.text([record]))
    return try ReachReport(result, on: node).failure(on: node, to: [peer])?.observed
  }

  @Test func reachabilityErrorSaysWhetherPingsAreLostMTUIsTooSmallOrAddressIsInConflict() throws {
    #expect(try failure { _ in } == nil)
    #expect(try failure { $0.hardware = "" } == nil)
    #expect(try failure { $0.small = false } == "lxzk01 (10.1.1.49) does not respond to ping")
    #expect(
      try failure { $0.large = false }
        == "packets of 1470 bytes do not reach lxzk01 (10.1.1.49)")
    #expect(
      try failure { $0.hardware = "52:54:00:00:00:01" }?.hasPrefix("another machine has") == true)
    #expect(try failure { $0.address = "10.1.1.99" }?.hasSuffix("was not checked") == true)
  }

  @Test(arguments: [true, false])
  func reachabilityCheckToleratesAPoweredOffPeerButFailsIfAnotherMACRespondsForIt(
    answers: Bool
  ) throws {
    let record = ReachReport.Record(
      address: "\(peer.address)", small: answers, large: answers, hardware: "52:54:00:00:00:01")
    let result = CommandResult(status: .exited(0), standardOutput: ReachReport.text([record]))
    let failure = try ReachReport(result, on: node).failure(on: node, to: [], mayBeOff: [peer])
    #expect((failure != nil) == answers)
  }
}
