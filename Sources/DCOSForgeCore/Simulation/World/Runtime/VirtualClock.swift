package import ForgePorts
import ForgeSupport
import HeapModule

/// A clock that stands still while any job is runnable, and then jumps to the next scheduled
/// moment. ``Simulation`` advances it.
package final class VirtualClock: ForgeClock {
  private struct Sleeper {
    /// The group whose sleepers can be woken together before their deadlines.
    var group: Int?
    var continuation: CheckedContinuation<Void, any Error>
  }

  private struct Alarm: Comparable {
    var moment: Moment
    var id: UInt64

    static func < (one: Alarm, other: Alarm) -> Bool {
      (one.moment, one.id) < (other.moment, other.id)
    }
  }

  private struct State {
    var now = Moment(sinceStart: .zero)
    /// The sleepers, by IDs that increase in the order in which they went to sleep.
    var sleepers: [UInt64: Sleeper] = [:]
    var groups: [Int: [UInt64]] = [:]
    /// The alarms, which may include those of sleepers that were woken early.
    var alarms = Heap<Alarm>()
    var lastID: UInt64 = 0

    mutating func add(_ sleeper: Sleeper, _ id: UInt64, until moment: Moment) {
      sleepers[id] = sleeper
      if let group = sleeper.group { groups[group, default: []].append(id) }
      alarms.insert(Alarm(moment: moment, id: id))
    }

    mutating func take(_ id: UInt64) -> Sleeper? {
      guard let sleeper = sleepers.removeValue(forKey: id) else { return nil }
      if let group = sleeper.group { groups[group]?.removeAll { $0 == id } }
      return sleeper
    }

    mutating func takeDue() -> Sleeper? {
      while let alarm = alarms.min, alarm.moment <= now {
        _ = alarms.popMin()
        if let sleeper = take(alarm.id) { return sleeper }
      }
      return nil
    }

    mutating func nextAlarm() -> Alarm? {
      while let alarm = alarms.min, sleepers[alarm.id] == nil { _ = alarms.popMin() }
      return alarms.min
    }
  }

  private let state: Locked<State>

  package init(at moment: Moment = Moment(sinceStart: .zero)) {
    state = Locked(State(now: moment))
  }

  package var now: Moment { state.withLock { $0.now } }

  package var wallMilliseconds: Int64 { Self.calendarStart + now.sinceStart.wholeMilliseconds }

  /// The calendar time at the start, 2024-01-01 00:00 UTC, in milliseconds since 1970.
  static let calendarStart: Int64 = 1_704_067_200_000

  package func sleep(until moment: Moment) async throws {
    try await sleep(until: moment, group: nil)
  }

  /// Suspends until `moment`, or until `group` is woken.
  func sleep(until moment: Moment, group: Int?) async throws {
    let id = state.withLock { state in
      state.lastID += 1
      return state.lastID
    }
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        let sleeps = state.withLock { state in
          guard !Task.isCancelled else { return false }
          state.add(
            Sleeper(group: group, continuation: continuation), id, until: max(moment, state.now))
          return true
        }
        if !sleeps { continuation.resume(throwing: CancellationError()) }
      }
    } onCancel: {
      state.withLock { $0.take(id) }?.continuation.resume(throwing: CancellationError())
    }
  }

  func sleepEvenWhenCancelled(until moment: Moment) async {
    try? await withCheckedThrowingContinuation { continuation in
      state.withLock { state in
        state.lastID += 1
        state.add(Sleeper(continuation: continuation), state.lastID, until: max(moment, state.now))
      }
    }
  }

  var nextMoment: Moment? { state.withLock { $0.nextAlarm()?.moment } }

  /// Advances the clock and wakes the due tasks. In a tie, the one that slept first wakes first.
  func advance(to moment: Moment) {
    state.withLock { $0.now = max($0.now, moment) }
    while let sleeper = state.withLock({ $0.takeDue() }) { sleeper.continuation.resume() }
  }

  func wake(group: Int) {
    let sleepers = state.withLock { state in
      let members = state.groups[group] ?? []
      return members.compactMap { state.take($0) }
    }
    for sleeper in sleepers { sleeper.continuation.resume() }
  }
}
