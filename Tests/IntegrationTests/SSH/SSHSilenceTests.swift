import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// Tests of connections and commands that stop responding, which takes seconds to detect.
@Suite(.limited(.io), .needs(.sshd), .timeLimit(.minutes(5)))
struct SSHSilenceTests: ConnectionLossTestSupport {
  @Test func timedOutCommandThatIgnoresSIGHUPIsKilled() async throws {
    let server = try await SSHServer()
    let connection = try await server.open()
    let scratch = try Scratch()
    let file = scratch.file("pid")
    let command =
      "trap '' HUP TERM; read pid rest </proc/self/stat; echo $pid >\(file); "
      + "while :; do sleep 1; done"
    let written = try await withGrowingTimeout(from: 1) { (seconds: Int) async -> Int32? in
      _ = await #expect(throws: ForgeError.self) {
        try await connection.execute(command, timeout: .seconds(seconds))
      }
      return number(in: file)
    } until: {
      $0 != nil
    }
    let pid = try #require(written)
    #expect(await eventually { !isAlive(pid) })
  }

  /// Returns a connection idle for longer than its silence limit in seconds, or nil if it broke.
  private func idleConnection(to server: SSHServer, limit: Int) async throws -> SSHConnection? {
    var settings = SSHSettings()
    settings.keepaliveInterval = .seconds(2)
    settings.silenceLimit = .seconds(limit)
    let connection = try await server.open(settings)
    try await Task.sleep(for: .seconds(limit + 2))
    let result = try? await connection.execute("true", timeout: .seconds(60))
    return result?.succeeded == true ? connection : nil
  }

  @Test func sshKeepaliveDetectsAServerThatHasStoppedResponding() async throws {
    let server = try await SSHServer()
    let idle = try await withGrowingTimeout(from: 5) {
      (seconds: Int) async throws -> SSHConnection? in
      try await idleConnection(to: server, limit: seconds)
    } until: {
      $0 != nil
    }
    let connection = try #require(idle, "answered keepalives keep an idle connection")
    let running = try await startCommand(on: connection)
    let stopped = server.sessionProcesses
    for pid in stopped { kill(pid, SIGSTOP) }
    let error = await #expect(throws: ForgeError.self) { try await running.value }
    expectLost(error)
    #expect(error?.observed.contains("nothing received for") == true)
    for pid in stopped { kill(pid, SIGCONT) }
  }

  @Test(.needs(.virtualNetwork))
  func nodeThatDropsAllPacketsIsReportedAsLostConnection() async throws {
    let network = try await NetworkNamespace()
    let server = try await SSHServer(
      prefix: network.prefix, address: network.address.description, port: 22_022)
    var settings = SSHSettings()
    settings.keepaliveInterval = .seconds(2)
    settings.silenceLimit = .seconds(5)
    var endpoint = try server.endpoint()
    endpoint.address = network.address
    let connection = try await server.shell(settings).open(endpoint, timeout: .seconds(60))
    #expect(try await connection.execute("true", timeout: .seconds(60)).succeeded)
    let running = try await startCommand(on: connection)
    try await network.dropEverything()
    let error = await #expect(throws: ForgeError.self) { try await running.value }
    expectLost(error)
    let shell = try server.shell()
    let target = endpoint
    let late = await #expect(throws: ForgeError.self) {
      _ = try await shell.open(target, timeout: .seconds(1))
    }
    expectLost(late)
    #expect(late?.observed.contains("TCP connection") == true)
    try await network.remove()
  }
}
