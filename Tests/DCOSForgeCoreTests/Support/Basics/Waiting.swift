import Foundation

/// Polls until the condition holds; false if the test is cancelled first.
///
/// It has no deadline that a busy machine could miss, so the test needs a `.timeLimit`.
func eventually(_ condition: () -> Bool) async -> Bool {
  while !condition() {
    do { try await Task.sleep(for: .milliseconds(20)) } catch { return false }
  }
  return true
}

/// Waits for the file by which another process reports its progress; the test needs a `.timeLimit`.
func waitForFile(_ path: String) async throws {
  while !FileManager.default.fileExists(atPath: path) {
    try await Task.sleep(for: .milliseconds(20))
  }
}

/// Runs an attempt in which a timeout must expire, but only after some other work is done.
///
/// A short timeout keeps the test fast. When the result shows that a busy machine did not get that
/// far, the timeout is tripled, up to 100 seconds. Returns the last result.
func withGrowingTimeout<Value>(
  from first: Int, _ attempt: (_ seconds: Int) async throws -> Value,
  until wasLongEnough: (Value) -> Bool
) async throws -> Value {
  var seconds = first
  while true {
    let value = try await attempt(seconds)
    seconds *= 3
    if wasLongEnough(value) || seconds > 100 { return value }
  }
}
