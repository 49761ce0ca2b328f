import Foundation

@testable import ForgeModel
@testable import ForgeTestHosts

/// The local OpenSSH programs that the SSH tests compare against.
enum Programs {
  static func openSSH(_ name: String, _ arguments: [String]) async throws -> CommandResult {
    try await LocalProgram.run(["/usr/bin/\(name)"] + arguments)
  }
}
