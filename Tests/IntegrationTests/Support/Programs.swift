import Foundation

@testable import ForgeModel
@testable import ForgeTestHosts

/// These helpers run the local OpenSSH programs that the SSH tests compare against.
enum Programs {
  /// Runs a program of the OpenSSH client package and waits for it to exit.
  static func openSSH(_ name: String, _ arguments: [String]) async throws -> CommandResult {
    try await LocalProgram.run(["/usr/bin/\(name)"] + arguments)
  }
}
