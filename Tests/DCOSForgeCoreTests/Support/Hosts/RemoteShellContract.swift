import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSupport

/// A node for one test, and a `RemoteShell` that can connect to it.
struct RemoteShellWorld: Sendable {
  var shell: any RemoteShell
  var endpoint: NodeEndpoint
  /// An endpoint on which nothing listens.
  var unreachableEndpoint: NodeEndpoint
  /// A wait until a `sleep` command is running on the node.
  var waitForSleep: @Sendable () async throws -> Void
  var breakConnections: @Sendable () async throws -> Void

  func connect() async throws -> any NodeConnection {
    try await shell.connect(to: endpoint, timeout: .seconds(60))
  }
}

/// An implementation of ``RemoteShell`` that the contract tests run against.
struct RemoteShellBackEnd: Sendable, CustomTestStringConvertible {
  typealias Body = @Sendable (RemoteShellWorld) async throws -> Void

  let testDescription: String
  let inWorld: @Sendable (@escaping Body) async throws -> Void
}

/// The checks that every ``RemoteShell`` must pass, in the simulation and against a real sshd.
enum RemoteShellContract {
  private static func expectLost(
    _ error: ForgeError?, sourceLocation: SourceLocation = #_sourceLocation
  ) {
    #expect(error?.category == .unreachable, sourceLocation: sourceLocation)
    #expect(error?.disposition == .retry, sourceLocation: sourceLocation)
  }

  static func runReturnsExitStatusAndOutput(on backEnd: RemoteShellBackEnd) async throws {
    try await backEnd.inWorld { world in
      let connection = try await world.connect()
      let chunks = Locked<[UInt8]>([])
      let echoed = try await connection.run(
        .shell("echo hello there"), timeout: .seconds(60)
      ) { chunk in
        if case .standardOutput(let bytes) = chunk { chunks.withLock { $0 += bytes } }
      }
      #expect(
        echoed == CommandResult(status: .exited(0), standardOutput: "hello there\n"))
      #expect(chunks.withLock { $0 } == Array("hello there\n".utf8))
      let streamed = Locked<[UInt8]>([])
      let status = try await connection.stream(
        .shell("echo hello there"), timeout: .seconds(60)
      ) { chunk in
        if case .standardOutput(let bytes) = chunk { streamed.withLock { $0 += bytes } }
      }
      #expect(status == .exited(0))
      #expect(streamed.withLock { $0 } == Array("hello there\n".utf8))
      let failed = try await connection.run(.shell("exit 7"), timeout: .seconds(60))
      #expect(failed.status == .exited(7))
      #expect(!failed.succeeded)
      let unknown = try await connection.run(.shell("no-such-program"), timeout: .seconds(60))
      #expect(unknown.status == .exited(127))
      await connection.close()
    }
  }

  static func commandReadsGivenInputOrEmptyInput(on backEnd: RemoteShellBackEnd) async throws {
    try await backEnd.inWorld { world in
      let connection = try await world.connect()
      let bytes = (0..<600_000).map { UInt8(truncatingIfNeeded: $0 &* 7) }
      for content in [[], bytes] {
        let came = Locked<[UInt8]>([])
        let sent = Locked<Int64>(0)
        let input = CommandInput(.bytes(content)) { count in sent.withLock { $0 = count } }
        let status = try await connection.stream(
          .shell("cat"), input: input, timeout: .seconds(60)
        ) { chunk in
          if case .standardOutput(let piece) = chunk { came.withLock { $0 += piece } }
        }
        #expect(status == .exited(0))
        #expect(came.withLock { $0 } == content)
        #expect(sent.withLock { $0 } == Int64(content.count))
      }
      let unread = try await connection.stream(
        .shell("true"), input: CommandInput(.bytes(bytes)), timeout: .seconds(60)
      ) { _ in }
      #expect(unread == .exited(0))
      let none = try await connection.run(.shell("cat"), timeout: .seconds(60))
      #expect(none == CommandResult(status: .exited(0)))
      await connection.close()
    }
  }

  static func connectReportsSilentAddressAsUnreachable(on backEnd: RemoteShellBackEnd) async throws
  {
    try await backEnd.inWorld { world in
      let error = await #expect(throws: ForgeError.self) {
        _ = try await world.shell.connect(to: world.unreachableEndpoint, timeout: .seconds(2))
          .run(.shell("true"), timeout: .seconds(60))
      }
      expectLost(error)
      #expect(error?.subject == world.unreachableEndpoint.node.description)
    }
  }

  static func wrongHostKeyFailsWithoutRetry(on backEnd: RemoteShellBackEnd) async throws {
    try await backEnd.inWorld { world in
      var endpoint = world.endpoint
      endpoint.hostKey[7] ^= 1
      let shell = world.shell
      let other = endpoint
      let error = await #expect(throws: ForgeError.self) {
        _ = try await shell.connect(to: other, timeout: .seconds(60))
      }
      #expect(error?.category == .unreachable)
      #expect(error?.disposition == .final)
    }
  }

  static func uploadedFileDownloadsUnchanged(on backEnd: RemoteShellBackEnd) async throws {
    try await backEnd.inWorld { world in
      let connection = try await world.connect()
      let path = "/tmp/dcosforge-contract-\(UUID().uuidString)/file"
      let bytes = (0..<100_000).map { UInt8(truncatingIfNeeded: $0 &* 7) }
      let sent = Locked<[Int64]>([])
      for _ in 1...2 {
        try await connection.upload(
          .bytes(bytes), to: path, mode: 0o600, timeout: .seconds(60)
        ) { count in sent.withLock { $0.append(count) } }
      }
      let pieces = Locked<[UInt8]>([])
      let file = try await connection.download(path, timeout: .seconds(60)) { file, piece in
        #expect(file == RemoteFile(size: 100_000, mode: 0o600))
        pieces.withLock { $0 += piece }
      }
      #expect(file == RemoteFile(size: 100_000, mode: 0o600))
      #expect(pieces.withLock { $0 } == bytes)
      let full = await #expect(throws: ForgeError.self) {
        try await connection.download(path, timeout: .seconds(60)) {
          (_, _) throws(ForgeError) in throw ForgeError(.configuration, "the disk is full")
        }
      }
      #expect(full?.summary == "the disk is full")
      #expect(sent.withLock { $0.last } == 100_000)
      #expect(
        try await connection.download(path, limit: 100_000, timeout: .seconds(60)) == bytes)
      let sum = try await connection.run(ChecksumRequest(path: path), timeout: .seconds(60))
      #expect(sum.standardOutput.count == 65)
      for (target, limit) in [(path, 99_999), (path + ".no", 100_000)] {
        let error = await #expect(throws: ForgeError.self) {
          try await connection.download(target, limit: limit, timeout: .seconds(60))
        }
        #expect(error?.category == .step)
      }
      await connection.close()
      try? FileManager.default.removeItem(
        atPath: String(path.dropLast("/file".count)))
    }
  }

  static func commandsRunConcurrentlyOnOneConnection(on backEnd: RemoteShellBackEnd) async throws {
    try await backEnd.inWorld { world in
      let connection = try await world.connect()
      let error = await withTaskGroup(of: ForgeError?.self) { group in
        group.addTask {
          do throws(ForgeError) {
            _ = try await connection.run(.shell("sleep 300"), timeout: .seconds(600))
            return nil
          } catch {
            return error
          }
        }
        try? await world.waitForSleep()
        let second = try? await connection.run(.shell("true"), timeout: .seconds(60))
        #expect(second?.succeeded == true)
        group.cancelAll()
        return await group.next() ?? nil
      }
      #expect(error?.category == .interrupted, "the first command was still running")
    }
  }

  static func slowCommandTimesOutAndConnectionStaysUsable(on backEnd: RemoteShellBackEnd)
    async throws
  {
    try await backEnd.inWorld { world in
      let connection = try await world.connect()
      let error = await #expect(throws: ForgeError.self) {
        try await connection.run(.shell("sleep 300"), timeout: .seconds(1))
      }
      #expect(error?.category == .timeout)
      #expect(error?.disposition == .retry)
      #expect(try await connection.run(.shell("true"), timeout: .seconds(60)).succeeded)
    }
  }

  static func cancelingCommandThrowsInterruptedError(on backEnd: RemoteShellBackEnd) async throws {
    try await backEnd.inWorld { world in
      let connection = try await world.connect()
      let error = await withTaskGroup(of: ForgeError?.self) { group in
        group.addTask {
          do throws(ForgeError) {
            _ = try await connection.run(.shell("sleep 300"), timeout: .seconds(600))
            return nil
          } catch {
            return error
          }
        }
        try? await world.waitForSleep()
        group.cancelAll()
        return await group.next() ?? nil
      }
      #expect(error?.category == .interrupted)
    }
  }

  static func brokenConnectionFailsAllLaterCommands(on backEnd: RemoteShellBackEnd) async throws {
    try await backEnd.inWorld { world in
      let connection = try await world.connect()
      let error = await withTaskGroup(of: ForgeError?.self) { group in
        group.addTask {
          do throws(ForgeError) {
            _ = try await connection.run(.shell("sleep 300"), timeout: .seconds(600))
            return nil
          } catch {
            return error
          }
        }
        try? await world.waitForSleep()
        try? await world.breakConnections()
        return await group.next() ?? nil
      }
      expectLost(error)
      for _ in 1...2 {
        let again = await #expect(throws: ForgeError.self) {
          try await connection.run(.shell("true"), timeout: .seconds(60))
        }
        #expect(again == error)
      }
    }
  }

  static func closedConnectionRejectsCommands(on backEnd: RemoteShellBackEnd) async throws {
    try await backEnd.inWorld { world in
      let connection = try await world.connect()
      await connection.close()
      await connection.close()
      let error = await #expect(throws: ForgeError.self) {
        try await connection.run(.shell("true"), timeout: .seconds(60))
      }
      expectLost(error)
      let second = try await world.connect()
      #expect(try await second.run(.shell("true"), timeout: .seconds(60)).succeeded)
    }
  }
}
