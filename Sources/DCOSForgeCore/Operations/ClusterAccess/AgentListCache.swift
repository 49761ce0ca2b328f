import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// Caches the Mesos agent list and limits how often it is fetched. Concurrent drains share one
/// cache, because the list's size is O(nodes).
struct AgentListCache: Sendable {
  private struct State {
    var isFetching = false
    var latest: (list: AgentsReport, requested: Moment)?
  }

  /// Returns how long to wait before fetching the list again. The delay grows with the number of
  /// agents, as does the cost for the leader and for dcosforge.
  private static func minimumAge(of list: AgentsReport) -> Duration {
    .seconds(1) + .milliseconds(40) * (list.agents?.count ?? 0)
  }

  private let state = Locked(State())

  /// Returns the latest agent list that was requested at or after `earliest`, or nil if there is
  /// none yet. Calls `fetch`, unless the cached list satisfies `isEnough`, the last request is too
  /// recent, or a fetch is already in progress.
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
