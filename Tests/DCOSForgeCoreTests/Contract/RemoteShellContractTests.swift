import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSimulation
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSimulated

extension RemoteShellBackEnd {
  /// This back end connects to a node of a simulated cluster.
  static let simulated = RemoteShellBackEnd(testDescription: "simulation") { body in
    _ = try Simulation.run(seed: 1) { cluster in
      try await SmallWorld.up(cluster, count: 1)
      try await body(
        RemoteShellWorld(
          shell: cluster.shell, endpoint: SmallWorld.endpoint(SmallWorld.node(1)),
          nowhere: SmallWorld.endpoint(SmallWorld.node(9)),
          waitForSleep: { try await cluster.clock.sleep(for: .seconds(1)) },
          cutOff: {
            try await cluster.hypervisor.destroyDomain(
              uuid: SmallWorld.domain(SmallWorld.node(1)).uuid)
          }))
    }
  }
}

/// Checks that the simulated shell fulfills the ``RemoteShell`` contract.
@Suite(.limited(.io), .timeLimit(.minutes(5)), .serialized) struct RemoteShellContractTests {
  @Test func commandReturnsExitStatusAndOutput() async throws {
    try await RemoteShellContract.statusAndOutputComeBack(on: .simulated)
  }

  @Test func commandReadsGivenStandardInputOrEmptyInput() async throws {
    try await RemoteShellContract.aCommandReadsItsInputOrNone(on: .simulated)
  }

  @Test func connectingToUnresponsiveAddressFailsAsUnreachable() async throws {
    try await RemoteShellContract.aSilentAddressIsUnreachable(on: .simulated)
  }

  @Test func hostKeyMismatchFailsWithoutRetry() async throws {
    try await RemoteShellContract.anotherHostKeyIsFinal(on: .simulated)
  }

  @Test func uploadedFileDownloadsUnchanged() async throws {
    try await RemoteShellContract.filesGoAndComeBack(on: .simulated)
  }

  @Test func commandsRunConcurrentlyOnOneConnection() async throws {
    try await RemoteShellContract.commandsRunSideBySide(on: .simulated)
  }

  @Test func commandThatExceedsItsDeadlineFailsWithTimeout() async throws {
    try await RemoteShellContract.aDeadlineIsATimeout(on: .simulated)
  }

  @Test func canceledCommandReturnsImmediately() async throws {
    try await RemoteShellContract.aCancelledCallEndsAtOnce(on: .simulated)
  }

  @Test func brokenConnectionFailsAllLaterCommands() async throws {
    try await RemoteShellContract.aBrokenConnectionStaysBroken(on: .simulated)
  }

  @Test func closedConnectionRejectsCommands() async throws {
    try await RemoteShellContract.aClosedConnectionIsBroken(on: .simulated)
  }
}
