import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSimulated
@testable import ForgeWorld

extension RemoteShellBackEnd {
  static let simulated = RemoteShellBackEnd(testDescription: "simulation") { body in
    _ = try Simulation.run(seed: 1) { cluster in
      try await SmallWorld.up(cluster, count: 1)
      try await body(
        RemoteShellWorld(
          shell: cluster.shell, endpoint: SmallWorld.endpoint(SmallWorld.node(1)),
          unreachableEndpoint: SmallWorld.endpoint(SmallWorld.node(9)),
          waitForSleep: { try await cluster.clock.sleep(for: .seconds(1)) },
          breakConnections: {
            try await cluster.hypervisor.destroyDomain(
              uuid: SmallWorld.domain(SmallWorld.node(1)).uuid)
          }))
    }
  }
}

/// Tests that the simulated shell fulfills the ``RemoteShell`` contract.
@Suite(.limited(.io), .timeLimit(.minutes(5)), .serialized) struct RemoteShellContractTests {
  @Test func commandReturnsExitStatusAndOutput() async throws {
    try await RemoteShellContract.runReturnsExitStatusAndOutput(on: .simulated)
  }

  @Test func commandReadsGivenStandardInputOrEmptyInput() async throws {
    try await RemoteShellContract.commandReadsGivenInputOrEmptyInput(on: .simulated)
  }

  @Test func connectingToUnresponsiveAddressFailsAsUnreachable() async throws {
    try await RemoteShellContract.connectReportsSilentAddressAsUnreachable(on: .simulated)
  }

  @Test func hostKeyMismatchFailsWithoutRetry() async throws {
    try await RemoteShellContract.wrongHostKeyFailsWithoutRetry(on: .simulated)
  }

  @Test func uploadedFileDownloadsUnchanged() async throws {
    try await RemoteShellContract.uploadedFileDownloadsUnchanged(on: .simulated)
  }

  @Test func commandsRunConcurrentlyOnOneConnection() async throws {
    try await RemoteShellContract.commandsRunConcurrentlyOnOneConnection(on: .simulated)
  }

  @Test func commandThatExceedsItsDeadlineFailsWithTimeout() async throws {
    try await RemoteShellContract.slowCommandTimesOutAndConnectionStaysUsable(on: .simulated)
  }

  @Test func canceledCommandReturnsImmediately() async throws {
    try await RemoteShellContract.cancelingCommandThrowsInterruptedError(on: .simulated)
  }

  @Test func brokenConnectionFailsAllLaterCommands() async throws {
    try await RemoteShellContract.brokenConnectionFailsAllLaterCommands(on: .simulated)
  }

  @Test func closedConnectionRejectsCommands() async throws {
    try await RemoteShellContract.closedConnectionRejectsCommands(on: .simulated)
  }
}
