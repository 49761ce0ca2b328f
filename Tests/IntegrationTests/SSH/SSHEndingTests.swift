import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

extension SSHServerTests {
  /// Tests of commands that end by a timeout, by cancellation or by a lost node.
  @Suite(.serialized) struct SSHEndingTests: ConnectionLossTestSupport {
    @Test func timeoutKillsRemoteCommandAndReportsItsLastOutput() async throws {
      let server = try await SSHServer()
      let connection = try await server.open()
      let scratch = try Scratch()
      let command = "sleep 3600 & echo $! >\(scratch.file("pid")); echo last words; wait"
      let error = try await withGrowingTimeout(from: 2) { (seconds: Int) async -> ForgeError? in
        let start = ContinuousClock.now
        let thrown = await #expect(throws: ForgeError.self) {
          try await connection.execute(command, timeout: .seconds(seconds))
        }
        let elapsed = ContinuousClock.now - start
        #expect(elapsed >= Duration.seconds(seconds))
        return thrown
      } until: {
        $0?.observed.contains("last words") == true
      }
      #expect(error?.category == .timeout)
      #expect(error?.disposition == .retry)
      #expect(error?.observed.contains("last words") == true)
      let pid = try #require(number(in: scratch.file("pid")))
      #expect(await eventually { !isAlive(pid) })
      #expect(try await connection.execute("echo on", timeout: .seconds(60)).succeeded)
    }

    @Test func timeoutAppliesToCommandWaitingForFreeChannel() async throws {
      let server = try await SSHServer()
      let connection = try await server.open()
      let scratch = try Scratch()
      try await withThrowingTaskGroup(of: Void.self) { group in
        let markers = (0..<8).map { scratch.file("started-\($0)") }
        for marker in markers {
          group.addTask {
            _ = try? await connection.execute(": >\(marker); sleep 3600", timeout: .seconds(3600))
          }
        }
        for marker in markers { try await waitForFile(marker) }
        let error = await #expect(throws: ForgeError.self) {
          try await connection.execute("true", timeout: .milliseconds(300))
        }
        #expect(error?.category == .timeout)
        group.cancelAll()
      }
      #expect(
        try await connection.execute("echo on", timeout: .seconds(60)).standardOutput == "on\n")
    }

    /// Starts `call`, cancels it once it is blocked, and returns its error.
    private func cancelled<Value: Sendable>(
      _ call: @escaping @Sendable () async throws -> Value, once isBlocked: () async throws -> Bool
    ) async throws -> (any Error)? {
      let task = Task { try await call() }
      while try await !isBlocked() { try await Task.sleep(for: .milliseconds(20)) }
      task.cancel()
      guard case .failure(let error) = await task.result else { return nil }
      return error
    }

    private func expectInterrupted(_ error: (any Error)?) {
      #expect((error as? ForgeError)?.category == .interrupted, "\(String(describing: error))")
    }

    @Test func cancellationInterruptsBlockedReadAndKillsRemoteCommand() async throws {
      let server = try await SSHServer()
      let connection = try await server.open()
      let scratch = try Scratch()
      let ended = try await cancelled {
        try await connection.execute(
          "sleep 3600 & echo $! >\(scratch.file("pid")); wait", timeout: .seconds(400))
      } once: {
        number(in: scratch.file("pid")) != nil
      }
      expectInterrupted(ended)
      let pid = try #require(number(in: scratch.file("pid")))
      #expect(await eventually { !isAlive(pid) })
    }

    @Test func cancellationInterruptsBlockedWrite() async throws {
      let server = try await SSHServer()
      let connection = try await server.open()
      let sent = Locked<Int64>(0)
      let ended = try await cancelled {
        let bytes = [UInt8](repeating: 1, count: 64 << 20)
        let input = CommandInput(.bytes(bytes)) { count in sent.withLock { $0 = count } }
        _ = try await connection.stream(.shell("sleep 3600"), input: input, timeout: .seconds(400))
        { _ in }
      } once: {
        // The channel's window is full if no more data has been sent after a round trip.
        let before = sent.withLock { $0 }
        _ = try await connection.execute("true", timeout: .seconds(60))
        return before >= 1 << 20 && before == sent.withLock { $0 }
      }
      let total = sent.withLock { $0 }
      #expect(total < 64 << 20)
      expectInterrupted(ended)
      #expect(try await connection.execute("echo on", timeout: .seconds(60)).succeeded)
    }

    @Test func cancellationInterruptsBlockedHandshake() async throws {
      let listener = try Listener()
      defer { listener.close() }
      let isAccepted = Locked(false)
      listener.serve { _ in isAccepted.withLock { $0 = true } }
      let shell = try SSHShell(identity: .generate(comment: ""))
      var endpoint = try endpoint
      endpoint.port = listener.port
      let ended = try await cancelled { [endpoint] in
        try await shell.open(endpoint, timeout: .seconds(400))
      } once: {
        isAccepted.withLock { $0 }
      }
      expectInterrupted(ended)
    }

    @Test func alreadyCanceledTaskDoesNotStartCommand() async throws {
      let server = try await SSHServer()
      let connection = try await server.open()
      let scratch = try Scratch()
      let task = Task {
        try? await Task.sleep(for: .seconds(60))
        return try await connection.execute("touch \(scratch.file("x"))", timeout: .seconds(60))
      }
      task.cancel()
      let error = await #expect(throws: ForgeError.self) { try await task.value }
      #expect(error?.category == .interrupted)
      #expect(!FileManager.default.fileExists(atPath: scratch.file("x")))
    }

    private var endpoint: NodeEndpoint {
      get throws {
        NodeEndpoint(
          node: try #require(NodeName("lxzk01")), address: try #require(IPv4Address("127.0.0.1")),
          port: 1, user: "root", hostKey: [UInt8](repeating: 1, count: 32))
      }
    }

    @Test func serverKilledDuringCommandIsReportedAsLostConnection() async throws {
      let server = try await SSHServer()
      let connection = try await server.open()
      let running = try await startCommand(on: connection)
      for pid in server.sessionProcesses { kill(pid, SIGKILL) }
      let error = await #expect(throws: ForgeError.self) { try await running.value }
      expectLost(error)
      for _ in 0..<2 {
        let again = await #expect(throws: ForgeError.self) {
          try await connection.execute("true", timeout: .seconds(60))
        }
        #expect(again == error)
        let download = await #expect(throws: ForgeError.self) {
          try await connection.download("/etc/passwd", limit: 1 << 20, timeout: .seconds(60))
        }
        #expect(download == error)
      }
    }

    /// During a shutdown, the shell receives SIGTERM and then the connection breaks.
    @Test func nodeShutdownIsReportedAsLostConnectionNotKilledCommand() async throws {
      let server = try await SSHServer()
      var settings = SSHSettings()
      #expect(settings.signalGrace >= .seconds(1))
      settings.signalGrace = .seconds(3600)
      let connection = try await server.open(settings)
      let file = server.directory + "/shell"
      let running = Task {
        try await connection.execute(
          "echo $$ >\(file); sh -c 'kill -TERM $$'", timeout: .seconds(400))
      }
      let hasDied = await eventually { number(in: file).map(isAlive) == false }
      try #require(hasDied)
      // After one more round trip, the SSH client has received the server's message that a signal
      // killed the earlier command.
      #expect(try await connection.execute("true", timeout: .seconds(60)).succeeded)
      for pid in server.sessionProcesses { kill(pid, SIGTERM) }
      let error = await #expect(throws: ForgeError.self) { try await running.value }
      expectLost(error)
    }

    @Test func closingConnectionFailsRunningAndLaterCommands() async throws {
      let server = try await SSHServer()
      let connection = try await server.open()
      let running = try await startCommand(on: connection)
      await connection.close()
      let error = await #expect(throws: ForgeError.self) { try await running.value }
      expectLost(error)
      #expect(error?.summary.contains("closed") == true)
      let again = await #expect(throws: ForgeError.self) {
        try await connection.execute("true", timeout: .seconds(60))
      }
      #expect(again == error)
      #expect(await eventually { server.log.contains("Received disconnect from") })
    }

    @Test func deallocatedConnectionClosesItsSocket() async throws {
      let server = try await SSHServer()
      do {
        let connection = try await server.open()
        #expect(try await connection.execute("true", timeout: .seconds(60)).succeeded)
      }
      #expect(await eventually { server.sessionProcesses.isEmpty })
    }
  }
}
