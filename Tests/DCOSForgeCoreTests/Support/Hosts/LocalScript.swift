import Foundation

/// Helpers that run node scripts on the machine that runs the tests.
enum LocalScript {
  /// The bash for node scripts. `DCOSFORGE_TEST_BASH` selects another version, such as 4.2.
  static var bash: String {
    ProcessInfo.processInfo.environment["DCOSFORGE_TEST_BASH"] ?? "/bin/bash"
  }
}
