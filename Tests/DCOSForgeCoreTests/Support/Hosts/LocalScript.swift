import Foundation

/// These helpers run node scripts on the machine that runs the tests.
enum LocalScript {
  /// Node scripts run with this bash.
  ///
  /// Set `DCOSFORGE_TEST_BASH` to test another version, such as 4.2.
  static var bash: String {
    ProcessInfo.processInfo.environment["DCOSFORGE_TEST_BASH"] ?? "/bin/bash"
  }
}
