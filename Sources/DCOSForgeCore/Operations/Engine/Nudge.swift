package import ForgePorts
import ForgeSupport

/// A signal that something has happened that a poll may be waiting for. It ends the pauses that
/// have grown while nothing changed.
package final class Nudge: Sendable {
  private struct State {
    var last: Moment?
    var sleepers: [Int: AsyncStream<Never>.Continuation] = [:]
    var count = 0
  }

  private let state = Locked(State())

  var last: Moment? { state.withLock(\.last) }

  package func send(at moment: Moment) {
    let sleepers = state.withLock { state in
      state.last = moment
      return state.sleepers.sorted { $0.key < $1.key }
    }
    for (_, sleeper) in sleepers { sleeper.finish() }
  }

  /// Sleeps until `latest`, or after a signal until `earliest`.
  func sleep(from earliest: Moment, to latest: Moment, on clock: any ForgeClock) async throws {
    guard earliest < latest else { return try await clock.sleep(until: latest) }
    let (signal, sleeper) = AsyncStream<Never>.makeStream()
    let key = state.withLock { state in
      state.count += 1
      state.sleepers[state.count] = sleeper
      return state.count
    }
    defer { state.withLock { $0.sleepers[key] = nil } }
    try await withThrowingTaskGroup { group in
      group.addTask { try await clock.sleep(until: latest) }
      group.addTask {
        for await _ in signal {}
        try await clock.sleep(until: earliest)
      }
      defer { group.cancelAll() }
      try await group.next()
    }
  }
}
