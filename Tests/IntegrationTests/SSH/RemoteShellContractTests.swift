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

  /// A real sshd on the loopback.
  static let real = RemoteShellBackEnd(testDescription: "sshd") { body in
    let server = try await SSHServer()
    let endpoint = try server.endpoint()
    var nowhere = endpoint
    nowhere.port = try SSHServer.closedPort()
    try await body(
      RemoteShellWorld(
        shell: try server.shell(), endpoint: endpoint, nowhere: nowhere,
        waitForSleep: { await waitForSleep(on: server) },
        cutOff: { killSessions(of: server) }))
  }

  /// The same server through the operator's own `ssh`.
  static let openSSH = RemoteShellBackEnd(testDescription: "OpenSSH") { body in
    let server = try await SSHServer()
    var endpoint = try server.endpoint()
    endpoint.login = try server.operatorLogin()
    var nowhere = endpoint
    nowhere.login?.port = try SSHServer.closedPort()
    try await body(
      RemoteShellWorld(
        shell: OpenSSHShell(directory: server.directory), endpoint: endpoint, nowhere: nowhere,
        waitForSleep: { await waitForSleep(on: server) },
        cutOff: { killSessions(of: server) }))
  }

  /// OpenSSH logs in with its first command, which takes seconds on a busy host.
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
  /// The contract of ``RemoteShell`` on a real sshd.
  @Suite(.serialized) struct RemoteShellContractTests {
    @Test(arguments: RemoteShellBackEnd.all)
    func statusAndOutputComeBack(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.statusAndOutputComeBack(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func aCommandReadsItsInputOrNone(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.aCommandReadsItsInputOrNone(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func aSilentAddressIsUnreachable(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.aSilentAddressIsUnreachable(on: backEnd)
    }

    /// OpenSSH has its own known_hosts: `OpenSSHTests`.
    @Test func anotherHostKeyIsFinal() async throws {
      try await RemoteShellContract.anotherHostKeyIsFinal(on: .real)
    }

    @Test(.needs(.sudo), arguments: RemoteShellBackEnd.all)
    func filesGoAndComeBack(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.filesGoAndComeBack(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func commandsRunSideBySide(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.commandsRunSideBySide(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func aDeadlineIsATimeout(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.aDeadlineIsATimeout(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func aCancelledCallEndsAtOnce(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.aCancelledCallEndsAtOnce(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func aBrokenConnectionStaysBroken(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.aBrokenConnectionStaysBroken(on: backEnd)
    }

    @Test(arguments: RemoteShellBackEnd.all)
    func aClosedConnectionIsBroken(_ backEnd: RemoteShellBackEnd) async throws {
      try await RemoteShellContract.aClosedConnectionIsBroken(on: backEnd)
    }
  }
}
