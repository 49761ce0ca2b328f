import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

extension RemoteShellBackEnd {
  static let all = [real, openSSH]

  /// A back end that connects to a real sshd with libssh2.
  static let real = RemoteShellBackEnd(testDescription: "sshd") { body in
    let server = try await SSHServer()
    let endpoint = try server.endpoint()
    var unreachableEndpoint = endpoint
    unreachableEndpoint.port = try SSHServer.closedPort()
    try await body(
      RemoteShellWorld(
        shell: try server.shell(), endpoint: endpoint, unreachableEndpoint: unreachableEndpoint,
        waitForSleep: { await waitForSleep(on: server) },
        breakConnections: { killSessions(of: server) }))
  }

  /// A back end that connects to a real sshd through the `ssh` program.
  static let openSSH = RemoteShellBackEnd(testDescription: "OpenSSH") { body in
    let server = try await SSHServer()
    var endpoint = try server.endpoint()
    endpoint.login = try server.operatorLogin()
    var unreachableEndpoint = endpoint
    unreachableEndpoint.login?.port = try SSHServer.closedPort()
    try await body(
      RemoteShellWorld(
        shell: OpenSSHShell(for: nil, directory: server.directory), endpoint: endpoint,
        unreachableEndpoint: unreachableEndpoint,
        waitForSleep: { await waitForSleep(on: server) },
        breakConnections: { killSessions(of: server) }))
  }

  /// Waits until `sleep` is running on the server. OpenSSH logs in only with its first command,
  /// which takes seconds on a busy machine.
  private static func waitForSleep(on server: SSHServer) async {
    _ = await eventually {
      server.sessionProcesses.contains {
        (try? String(contentsOfFile: "/proc/\($0)/comm", encoding: .utf8)) == "sleep\n"
      }
    }
  }

  private static func killSessions(of server: SSHServer) {
    for pid in server.sessionProcesses { kill(pid, SIGKILL) }
  }
}

extension SSHServerTests {
  /// Tests of the ``RemoteShell`` contract against a real sshd.
  @Suite(.serialized) struct RemoteShellContractTests {
    @Test(arguments: RemoteShellBackEnd.all)
    func runReturnsExitStatusAndOutput(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.runReturnsExitStatusAndOutput(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func commandReadsGivenInputOrEmptyInput(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.commandReadsGivenInputOrEmptyInput(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func connectReportsSilentAddressAsUnreachable(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.connectReportsSilentAddressAsUnreachable(on: backEnd)
    }

    /// The OpenSSH back end uses its own known_hosts file, so `OpenSSHTests` covers it instead.
    @Test func wrongHostKeyFailsWithoutRetry() async throws {
      try await RemoteShellContract.wrongHostKeyFailsWithoutRetry(on: .real)
    }

    @Test(.needs(.sudo), arguments: RemoteShellBackEnd.all)
    func uploadedFileDownloadsUnchanged(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.uploadedFileDownloadsUnchanged(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func commandsRunConcurrentlyOnOneConnection(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.commandsRunConcurrentlyOnOneConnection(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func slowCommandTimesOutAndConnectionStaysUsable(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.slowCommandTimesOutAndConnectionStaysUsable(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func cancelingCommandThrowsInterruptedError(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.cancelingCommandThrowsInterruptedError(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func brokenConnectionFailsAllLaterCommands(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.brokenConnectionFailsAllLaterCommands(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func closedConnectionRejectsCommands(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.closedConnectionRejectsCommands(on: backEnd)
    }
  }
}
