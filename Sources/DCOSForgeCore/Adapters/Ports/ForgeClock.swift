/// Represents an instant on the run's monotonic clock.
package struct Moment: Hashable, Comparable, Sendable {
  /// This duration is measured from the clock's own epoch.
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

/// Provides time and sleeping to a run. ``SystemClock`` is the real implementation, and
/// `VirtualClock` is the simulated one.
package protocol ForgeClock: Sendable {
  /// This is the current time on a monotonic clock.
  var now: Moment { get }
  /// The calendar time is in milliseconds since 1970-01-01 00:00 UTC. It is meant for journals and
  /// reports.
  var wallMilliseconds: Int64 { get }
  /// Sleeps until `moment`. Throws `CancellationError` as soon as the task is canceled.
  func sleep(until moment: Moment) async throws
}

extension ForgeClock {
  /// Sleeps for `duration`. Throws `CancellationError` as soon as the task is canceled.
  package func sleep(for duration: Duration) async throws {
    try await sleep(until: now.advanced(by: duration))
  }
}
