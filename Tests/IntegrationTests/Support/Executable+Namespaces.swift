import Foundation

@testable import ForgeModel
@testable import ForgeTestHosts

extension Executable {
  /// Runs it where no network is.
  func runAlone(_ arguments: String...) async throws -> CommandResult {
    try await LocalProgram.run(
      LocalScript.root + ["/usr/bin/unshare", "--net", Self.path] + arguments,
      directory: directory.path(percentEncoded: false))
  }

  /// Runs it where `/proc` is not mounted.
  func runWithoutProc(_ argument: String) async throws -> CommandResult {
    try await LocalProgram.run(
      LocalScript.root + [
        "/usr/bin/unshare", "--mount", "/bin/sh", "-c", "umount -l /proc && exec \"$0\" \"$1\"",
        Self.path, argument,
      ], directory: directory.path(percentEncoded: false))
  }

  /// Runs a script of bash, as root, where no network is; its first argument is the executable.
  func runScriptAlone(_ script: String, _ arguments: [String]) async throws -> CommandResult {
    try await LocalProgram.run(
      [
        "/usr/bin/unshare", "--net", "--pid", "--mount-proc", "--fork", "--kill-child", "/bin/bash",
        "-euc", script, "bash", Self.path,
      ] + arguments, directory: directory.path(percentEncoded: false))
  }
}
