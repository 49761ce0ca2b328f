/// The number of attempts, and the delays between them, for a step with a retryable error.
package struct RetryPolicy: Hashable, Sendable {
  package let attempts: Int
  /// The delay before the second attempt, which doubles for each further one.
  let firstDelay: Duration
  private static let longestDelay = Duration.seconds(60)

  /// The policy for steps that do their own waiting until their timeout.
  static let never = RetryPolicy(attempts: 1, firstDelay: .zero)
  /// The policy for hypervisor calls, which are cheap to repeat.
  package static let hypervisor = RetryPolicy(attempts: 3, firstDelay: .seconds(2))
  /// The policy for building a prepared layer, which starts from scratch on every attempt.
  static let layer = RetryPolicy(attempts: 2, firstDelay: .seconds(3))
  /// The policy for node scripts, which are idempotent and are repeated if SSH disconnects.
  static let node = RetryPolicy(attempts: 5, firstDelay: .seconds(3))
  /// The policy for DC/OS's own setup, during which a node may be unresponsive for a long time.
  static let install = RetryPolicy(attempts: 10, firstDelay: .seconds(3))

  /// Returns the delay after an attempt, numbered from 1. A deterministic jitter factor between 0.5
  /// and 1 keeps nodes that failed together from retrying together.
  package func delay(after attempt: Int, of step: StepID, seed: UInt64) -> Duration {
    var delay = firstDelay
    for _ in 1..<max(attempt, 1) { delay = min(delay * 2, Self.longestDelay) }
    var bits = seed &+ UInt64(attempt)
    for byte in step.description.utf8 { bits = (bits ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }
    bits ^= bits >> 33
    return delay * (0.5 + Double(bits % 1000) / 2000)
  }
}
