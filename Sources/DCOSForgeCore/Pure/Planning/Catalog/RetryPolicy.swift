/// The number of attempts, and the delays between them, for a step that fails with a retryable
/// error.
package struct RetryPolicy: Hashable, Sendable {
  package let attempts: Int
  /// This delay precedes the second attempt, and doubles for each further attempt.
  let firstDelay: Duration
  private static let longestDelay = Duration.seconds(60)

  /// This policy is for steps that do their own waiting until their timeout.
  static let never = RetryPolicy(attempts: 1, firstDelay: .zero)
  /// This policy is for hypervisor calls, which are cheap to repeat.
  package static let hypervisor = RetryPolicy(attempts: 3, firstDelay: .seconds(2))
  /// This policy is for building the prepared disk image that backs new VMs, which starts from
  /// scratch on every attempt.
  static let layer = RetryPolicy(attempts: 2, firstDelay: .seconds(3))
  /// This policy is for scripts that run on a node over SSH, which are repeated if the connection
  /// breaks. That is safe because each script checks first and does only what is missing.
  static let node = RetryPolicy(attempts: 5, firstDelay: .seconds(3))
  /// This policy is for DC/OS's own setup, during which a node may be unresponsive for a long time.
  static let install = RetryPolicy(attempts: 10, firstDelay: .seconds(3))

  private init(attempts: Int, firstDelay: Duration) {
    self.attempts = attempts
    self.firstDelay = firstDelay
  }

  /// Returns the delay after an attempt, where attempts are numbered from 1. The delay doubles each
  /// time, and is scaled by a jitter factor between 0.5 and 1 so that nodes that failed together do
  /// not retry together. The same seed, step and attempt always give the same delay.
  package func delay(after attempt: Int, of step: StepID, seed: UInt64) -> Duration {
    var delay = firstDelay
    for _ in 1..<max(attempt, 1) { delay = min(delay * 2, Self.longestDelay) }
    var bits = seed &+ UInt64(attempt)
    for byte in step.description.utf8 { bits = (bits ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }
    bits ^= bits >> 33
    return delay * (0.5 + Double(bits % 1000) / 2000)
  }
}
