import Foundation

@testable import ForgeModel
@testable import ForgeTestHosts

/// Local programs that the SSH tests compare with.
enum Programs {
  /// Runs a program of the OpenSSH client package to its end.
  static func openSSH(_ name: String, _ arguments: [String]) async throws -> CommandResult {
    try await LocalProgram.run(["/usr/bin/\(name)"] + arguments)
  }
}
