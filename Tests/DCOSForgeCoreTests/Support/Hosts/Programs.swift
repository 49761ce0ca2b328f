import Foundation

@testable import ForgeModel

/// Local programs that the SSH tests compare with.
enum Programs {
  /// Runs a program of the OpenSSH client package to its end.
  static func openSSH(_ name: String, _ arguments: [String]) async throws -> CommandResult {
    try await LocalProgram.run(["/usr/bin/\(name)"] + arguments)
  }
}

/// A folder of a test, removed with the value.
final class Scratch: Sendable {
  // Short: it holds sockets, whose paths are limited to 107 bytes.
  let path = NSTemporaryDirectory() + "ssh-\(UUID().uuidString.suffix(12))"

  init() throws {
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
  }

  deinit { try? FileManager.default.removeItem(atPath: path) }

  func file(_ name: String) -> String { path + "/" + name }
}
