import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// A suite with helpers for testing timeouts and lost SSH connections.
protocol ConnectionLossTestSupport {}

extension ConnectionLossTestSupport {
  func isAlive(_ pid: Int32) -> Bool {
    guard let stat = try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8),
      let end = stat.lastIndex(of: ")")
    else { return false }
    return !stat[end...].hasPrefix(") Z")
  }

  /// Starts a command that blocks, and returns once that command is running on the node.
  func startCommand(on connection: SSHConnection) async throws -> Task<CommandResult, any Error> {
    let scratch = try Scratch()
    defer { withExtendedLifetime(scratch) {} }
    let marker = scratch.file("started")
    let running = Task {
      try await connection.execute("echo x; : >\(marker); sleep 3600", timeout: .seconds(400))
    }
    try await waitForFile(marker)
    return running
  }

  func number(in path: String) -> Int32? {
    (try? String(contentsOfFile: path, encoding: .utf8)).flatMap {
      Int32($0.split(separator: "\n").first ?? "")
    }
  }

  func expectLost(_ error: ForgeError?, sourceLocation: SourceLocation = #_sourceLocation) {
    #expect(error?.category == .unreachable, sourceLocation: sourceLocation)
    #expect(error?.disposition == .retry, sourceLocation: sourceLocation)
  }
}
