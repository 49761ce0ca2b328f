/// An instant on the run's monotonic clock.
package struct Moment: Hashable, Comparable, Sendable {
  /// The time since the clock's own epoch.
  package var sinceStart: Duration

  package init(sinceStart: Duration) { self.sinceStart = sinceStart }

  package func advanced(by duration: Duration) -> Moment {
    Moment(sinceStart: sinceStart + duration)
  }

  package func since(_ earlier: Moment) -> Duration { sinceStart - earlier.sinceStart }

  package static func < (one: Moment, other: Moment) -> Bool {
    one.sinceStart < other.sinceStart
  }
}

/// A run's source of time, which is real (``SystemClock``) or simulated (`VirtualClock`).
package protocol ForgeClock: Sendable {
  var now: Moment { get }
  /// The calendar time in Unix milliseconds, for journals and reports.
  var wallMilliseconds: Int64 { get }
  /// Sleeps until `moment`. Throws `CancellationError` as soon as the task is canceled.
  func sleep(until moment: Moment) async throws
}

extension ForgeClock {
  package func sleep(for duration: Duration) async throws {
    try await sleep(until: now.advanced(by: duration))
  }
}
