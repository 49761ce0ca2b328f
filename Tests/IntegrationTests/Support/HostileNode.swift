import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeSupport

/// A real sshd with a valid host key that answers every command with one fixed script.
final class HostileNode: Sendable {
  let server: SSHServer
  private let script: String

  init(_ answer: String) async throws {
    let directory = NSTemporaryDirectory() + "dcosforge-hostile-\(UUID().uuidString)"
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    script = directory + "/answer"
    try Self.text(answer).write(toFile: script, atomically: true, encoding: .utf8)
    server = try await SSHServer(["ForceCommand /bin/sh \(script)"], directory: directory)
  }

  /// Wraps `answer` in a script that follows the SSH client's framing protocol. The script extracts
  /// the nonce from the command line and prints the start marker on both output streams.
  static func text(_ answer: String) -> String {
    """
    nonce=${SSH_ORIGINAL_COMMAND#*036}
    nonce=${nonce%% *}
    mark() {
      printf '\\036%s %s\\n' "$nonce" "$1"
      printf '\\036%s %s\\n' "$nonce" "$1" >&2
    }
    mark $$
    \(answer)

    """
  }
}
