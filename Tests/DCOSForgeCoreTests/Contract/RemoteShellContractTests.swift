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
  /// The simulated world.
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

/// The contract of ``RemoteShell`` on the simulation.
@Suite(.limited(.io), .timeLimit(.minutes(5)), .serialized) struct RemoteShellContractTests {
  @Test func statusAndOutputComeBack() async throws {
    try await RemoteShellContract.statusAndOutputComeBack(on: .simulated)
  }

  @Test func aCommandReadsItsInputOrNone() async throws {
    try await RemoteShellContract.aCommandReadsItsInputOrNone(on: .simulated)
  }

  @Test func aSilentAddressIsUnreachable() async throws {
    try await RemoteShellContract.aSilentAddressIsUnreachable(on: .simulated)
  }

  @Test func anotherHostKeyIsFinal() async throws {
    try await RemoteShellContract.anotherHostKeyIsFinal(on: .simulated)
  }

  @Test func filesGoAndComeBack() async throws {
    try await RemoteShellContract.filesGoAndComeBack(on: .simulated)
  }

  @Test func commandsRunSideBySide() async throws {
    try await RemoteShellContract.commandsRunSideBySide(on: .simulated)
  }

  @Test func aDeadlineIsATimeout() async throws {
    try await RemoteShellContract.aDeadlineIsATimeout(on: .simulated)
  }

  @Test func aCancelledCallEndsAtOnce() async throws {
    try await RemoteShellContract.aCancelledCallEndsAtOnce(on: .simulated)
  }

  @Test func aBrokenConnectionStaysBroken() async throws {
    try await RemoteShellContract.aBrokenConnectionStaysBroken(on: .simulated)
  }

  @Test func aClosedConnectionIsBroken() async throws {
    try await RemoteShellContract.aClosedConnectionIsBroken(on: .simulated)
  }
}
