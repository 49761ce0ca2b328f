import Foundation

@testable import ForgeModel
@testable import ForgeTestHosts

extension Executable {
  func runWithoutNetwork(_ arguments: String...) async throws -> CommandResult {
    try await LocalProgram.run(
      LocalScript.root + ["/usr/bin/unshare", "--net", Self.path] + arguments,
      directory: directory.path(percentEncoded: false))
  }

  func runWithoutProc(_ argument: String) async throws -> CommandResult {
    try await LocalProgram.run(
      LocalScript.root + [
        "/usr/bin/unshare", "--mount", "/bin/sh", "-c", "umount -l /proc && exec \"$0\" \"$1\"",
        Self.path, argument,
      ], directory: directory.path(percentEncoded: false))
  }

  /// Runs a bash script as root without a network. The script's `$1` is the path of `dcosforge`.
  func runScriptWithoutNetwork(_ script: String, _ arguments: [String]) async throws
    -> CommandResult
  {
    try await LocalProgram.run(
      [
        "/usr/bin/unshare", "--net", "--pid", "--mount-proc", "--fork", "--kill-child", "/bin/bash",
        "-euc", script, "bash", Self.path,
      ] + arguments, directory: directory.path(percentEncoded: false))
  }
}
