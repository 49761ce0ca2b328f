import Foundation

/// Scripts of nodes on this machine.
enum LocalScript {
  /// The bash that runs them; `DCOSFORGE_TEST_BASH` names another one, such as a 4.2.
  static var bash: String {
    ProcessInfo.processInfo.environment["DCOSFORGE_TEST_BASH"] ?? "/bin/bash"
  }
}
