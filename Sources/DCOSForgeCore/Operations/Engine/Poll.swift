package import ForgeModel
package import ForgePorts
import ForgeSupport

package enum PollResult<Value> {
  case done(Value)
  /// An unmet condition, with its status text and the error to throw if the poll times out.
  case pending(String, ForgeError)
  /// A failure that waiting cannot fix.
  case failed(ForgeError)
}

package enum PollInterval: Sendable {
  case fixed(Duration)
  /// An interval at least as long as the last check took, so checks fill at most half the time.
  case atLeast(Duration)
  /// An interval at least as long as the last check took, which grows to a tenth of the time for
  /// which the status has been unchanged and no ``Nudge`` has come.
  case backoff(from: Duration, upTo: Duration?)

  /// Returns the delay before the next check. Except with `backoff`, a short `total` timeout
  /// shortens it, because the poll would otherwise give up long before its timeout.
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

/// A step's total of the last pause of each poll, the most time that it can have waited in vain.
enum PollLag {
  @TaskLocal static var total: Locked<Duration>?
}

extension ForgeContext {
  /// Repeats `check` until it is done or fails, the run is interrupted, or the next check would
  /// start after the deadline. If the deadline interrupts a check or a pause, the error of the last
  /// completed check is thrown.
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
        func nextCheck(unchangedFor time: Duration) -> Moment {
          now.advanced(
            by: interval.next(checkTook: now.since(started), unchangedFor: time, total: total))
        }
        let latest = nextCheck(unchangedFor: now.since(max(changed, nudge.last ?? changed)))
        guard latest < deadline else { throw timeout }
        do {
          try await nudge.sleep(from: nextCheck(unchangedFor: .zero), to: latest, on: clock)
        } catch {
          throw cause(of: .stopped)
        }
        delay = clock.now.since(now)
      }
    }
  }
}
