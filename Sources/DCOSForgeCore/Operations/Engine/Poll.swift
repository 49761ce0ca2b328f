package import ForgeModel
package import ForgePorts
import ForgeSupport

/// The result of one check of a condition.
package enum PollResult<Value> {
  case done(Value)
  /// Not met yet: the current status, and the error to throw if this was the last check.
  case pending(String, ForgeError)
  /// Waiting cannot help.
  case failed(ForgeError)
}

/// The interval between two checks.
package enum PollInterval: Sendable {
  case fixed(Duration)
  /// No shorter than the last check took, so that a slow node keeps half of its time for its work.
  case atLeast(Duration)
  /// As ``atLeast(_:)``, and grows to a tenth of the time for which the status is unchanged.
  case backoff(from: Duration, upTo: Duration?)

  /// A short wait checks more often, or it would end long before its timeout.
  fileprivate func next(checkTook: Duration, unchangedFor: Duration, total: Duration) -> Duration {
    switch self {
    case .fixed(let interval): return min(interval, total / 10)
    case .atLeast(let shortest): return max(min(shortest, total / 10), checkTook)
    case .backoff(let shortest, let longest):
      let interval = max(shortest, checkTook, unchangedFor / 10)
      return min(interval, longest ?? interval)
    }
  }
}

/// For how long the polls of a step may have overlooked that their condition was met.
enum PollLag {
  @TaskLocal static var total: Locked<Duration>?
}

extension ForgeContext {
  /// Repeats `check` until it is done or fails, the run is interrupted, or the next check would
  /// start after the deadline.
  ///
  /// `onChange` gets each status that differs from the previous one. If the deadline cuts a check
  /// or a pause short, the error is that of the last complete check.
  package func poll<Value>(
    until deadline: Moment, every interval: PollInterval,
    onChange: (String, ForgeError) -> Void = { _, _ in },
    _ check: () async throws(ForgeError) -> PollResult<Value>
  ) async throws(ForgeError) -> Value {
    var status = ""
    var changed = clock.now
    let total = deadline.since(changed)
    var last: ForgeError?
    var delay = Duration.zero
    func cause(of error: ForgeError) -> ForgeError { clock.now < deadline ? error : last ?? error }
    while true {
      let started = clock.now
      let result: PollResult<Value>
      do { result = try await check() } catch { throw cause(of: error) }
      switch result {
      case .done(let value):
        PollLag.total?.withLock { [delay] in $0 += delay }
        return value
      case .failed(let error): throw error
      case .pending(let current, let timeout):
        if current != status {
          onChange(current, timeout)
          status = current
          changed = started
        }
        last = timeout
        if stop.isRaised { throw .stopped }
        let now = clock.now
        delay = interval.next(
          checkTook: now.since(started), unchangedFor: now.since(changed), total: total)
        guard now.advanced(by: delay) < deadline else { throw timeout }
        do { try await clock.sleep(for: delay) } catch { throw cause(of: .stopped) }
      }
    }
  }
}
