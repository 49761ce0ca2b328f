import Foundation

/// The CPU time of a test case with a concurrency limit, including that of the programs it runs.
/// The time that Swift Testing prints is mostly the wait for a slot.
///
/// A line with the seconds and the test's name is appended to the file `DCOSFORGE_TEST_TIMES`.
final class TestCost: @unchecked Sendable {
  static let current = TaskLocal<TestCost?>(wrappedValue: nil)

  private static let path = ProcessInfo.processInfo.environment["DCOSFORGE_TEST_TIMES"]
  private static let lock = NSLock()
  /// The CPU time of all ended programs that some test has been charged with.
  private nonisolated(unsafe) static var chargedSeconds = 0.0

  private let name: String
  private var seconds = 0.0

  init(of name: String) { self.name = name }

  /// Writes the line only now, because the test's last job outlasts its scope.
  deinit {
    guard let path = Self.path, let file = unsafe fopen(path, "ae") else { return }
    unsafe fputs("\(seconds) \(name)\n", file)
    unsafe fclose(file)
  }

  func add(_ more: Double) { Self.lock.withLock { seconds += more } }

  /// Adds the programs that have ended since any test last called this. The kernel keeps only one
  /// total, so call it as soon as a program has ended.
  func addEndedPrograms() {
    Self.lock.withLock {
      var usage = tms()
      unsafe times(&usage)
      let total = Double(usage.tms_cutime + usage.tms_cstime) / Double(sysconf(Int32(_SC_CLK_TCK)))
      seconds += total - (unsafe Self.chargedSeconds)
      unsafe Self.chargedSeconds = total
    }
  }
}
