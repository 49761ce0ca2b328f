import Foundation

/// These helpers run node scripts on the machine that runs the tests.
enum LocalScript {
  /// This is the bash that runs node scripts in tests. Set `DCOSFORGE_TEST_BASH` to test another
  /// version, such as 4.2.
  static var bash: String {
    ProcessInfo.processInfo.environment["DCOSFORGE_TEST_BASH"] ?? "/bin/bash"
  }
}
