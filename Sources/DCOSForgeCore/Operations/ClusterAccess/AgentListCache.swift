import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// A cache of the Mesos agent list, which concurrent drains share because its size is O(nodes).
struct AgentListCache: Sendable {
  private struct State {
    var isFetching = false
    var latest: (list: AgentsReport, requested: Moment)?
  }

  /// Returns the delay before the next fetch, which grows with the list, as the fetch's cost does.
  private static func minimumAge(of list: AgentsReport) -> Duration {
    .seconds(1) + .milliseconds(40) * (list.agents?.count ?? 0)
  }

  private let state = Locked(State())

  /// Returns the latest list that was requested at or after `earliest`. Calls `fetch` unless the
  /// cached list `isEnough`, the last request is too recent, or a fetch is in progress.
  func latest(
    since earliest: Moment, _ clock: any ForgeClock, isEnough: (AgentsReport) -> Bool,
    fetch: () async throws(ForgeError) -> AgentsReport
  ) async throws(ForgeError) -> AgentsReport? {
    let now = clock.now
    let (cached, fetches) = state.withLock { state -> (AgentsReport?, Bool) in
      let cached = state.latest.flatMap { $0.requested >= earliest ? $0.list : nil }
      let isRecent =
        state.latest.map { now.since($0.requested) < Self.minimumAge(of: $0.list) } ?? false
      if state.isFetching || isRecent || cached.map(isEnough) ?? false { return (cached, false) }
      state.isFetching = true
      return (nil, true)
    }
    guard fetches else { return cached }
    defer { state.withLock { $0.isFetching = false } }
    let list: AgentsReport
    do throws(ForgeError) {
      list = try await fetch()
    } catch {
      guard error.category != .interrupted else { throw error }
      // Cache the failure too, so that all waiting drains report the same cause.
      list = AgentsReport(agents: nil, source: error.description)
    }
    state.withLock { $0.latest = (list, now) }
    return list
  }
}
