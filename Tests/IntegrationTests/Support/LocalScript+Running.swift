import Foundation

@testable import ForgeModel
@testable import ForgeTestHosts

extension LocalScript {
  /// Another curl to use, which `make test-el7` sets to an old version.
  static var curl: String? { ProcessInfo.processInfo.environment["DCOSFORGE_TEST_CURL"] }

  /// Rewrites a script to act as in bash 4.2, where `set -u` treats an empty array as unbound.
  static func asBash42(_ script: String) -> String {
    script.replacing(/\$\{(\w+\[[@*]\])\}/) { "${\($0.1)?unbound variable}" }
  }

  /// The command prefix that makes a process root in its own user namespace, unless it is root.
  static var root: [String] { geteuid() == 0 ? [] : ["/usr/bin/unshare", "--map-root-user"] }

  /// Runs a script as a node would, evaluated by bash with standard input from `/dev/null`.
  static func run(_ script: String, prefix: [String] = []) async throws -> CommandResult {
    try await LocalProgram.run(
      root + prefix + [bash, "-c", "eval \"$(cat)\" </dev/null"], input: asBash42(script))
  }
}
