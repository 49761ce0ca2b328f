import Foundation

/// Polls until the condition is true, or returns false if the test is canceled first. There is no
/// deadline, because a busy machine could miss it, so the test needs a `.timeLimit`.
func eventually(_ condition: () -> Bool) async -> Bool {
  while !condition() {
    do { try await Task.sleep(for: .milliseconds(20)) } catch { return false }
  }
  return true
}

/// Waits until the file exists. There is no deadline, so the test needs a `.timeLimit`.
func waitForFile(_ path: String) async throws {
  while !FileManager.default.fileExists(atPath: path) {
    try await Task.sleep(for: .milliseconds(20))
  }
}

/// Repeats `attempt` with three times the timeout, up to 100 seconds, until `wasLongEnough`. Use it
/// when a timeout must expire, but only after other work has finished. A short timeout keeps the
/// test fast, but a busy machine may not finish that work in time.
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
