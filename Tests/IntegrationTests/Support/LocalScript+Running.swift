import Foundation

@testable import ForgeModel
@testable import ForgeTestHosts

/// Runs scripts on this machine as a node would: evaluated by bash, standard input from /dev/null.
extension LocalScript {
  /// Another curl, from `DCOSFORGE_TEST_CURL`; `make test-el7` names an old one.
  static var curl: String? { ProcessInfo.processInfo.environment["DCOSFORGE_TEST_CURL"] }

  /// The script as bash 4.2 reads it: with `set -u` an empty array is an unbound variable.
  static func asBash42(_ script: String) -> String {
    script.replacing(/\$\{(\w+\[[@*]\])\}/) { "${\($0.1)?unbound variable}" }
  }

  /// What makes a process root at least in a user namespace of its own.
  static var root: [String] { geteuid() == 0 ? [] : ["/usr/bin/unshare", "--map-root-user"] }

  /// Runs a script that was rendered for a node.
  static func run(_ script: String, prefix: [String] = []) async throws -> CommandResult {
    try await LocalProgram.run(
      root + prefix + [bash, "-c", "eval \"$(cat)\" </dev/null"], input: asBash42(script))
  }
}
