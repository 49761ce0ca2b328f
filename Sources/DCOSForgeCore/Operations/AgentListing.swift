import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// The leader's list of agents, for all agents that are drained: it is as long as the cluster, so
/// that one of them asks for all, and none too often.
struct AgentListing: Sendable {
  private struct State {
    var isBeingAsked = false
    var latest: (list: AgentsReport, asked: Moment)?
  }

  /// How long a list is not asked for again: it takes the leader, and us, time in proportion to its
  /// length.
  private static func rest(_ list: AgentsReport) -> Duration {
    .seconds(1) + .milliseconds(40) * (list.agents?.count ?? 0)
  }

  private let state = Locked(State())

  /// The latest list that was asked for since a moment; nil while there is none.
  ///
  /// `ask` gets a new one, unless the latest is enough, or too young to be asked for again.
  func latest(
    since earliest: Moment, _ clock: any ForgeClock, isEnough: (AgentsReport) -> Bool,
    ask: () async throws(ForgeError) -> AgentsReport
  ) async throws(ForgeError) -> AgentsReport? {
    let now = clock.now
    let (known, asks) = state.withLock { state -> (AgentsReport?, Bool) in
      let known = state.latest.flatMap { $0.asked >= earliest ? $0.list : nil }
      let isYoung = state.latest.map { now.since($0.asked) < Self.rest($0.list) } ?? false
      if state.isBeingAsked || isYoung || known.map(isEnough) ?? false { return (known, false) }
      state.isBeingAsked = true
      return (nil, true)
    }
    guard asks else { return known }
    defer { state.withLock { $0.isBeingAsked = false } }
    let list: AgentsReport
    do throws(ForgeError) {
      list = try await ask()
    } catch {
      guard error.category != .interrupted else { throw error }
      // All that wait say the same.
      list = AgentsReport(agents: nil, source: error.description)
    }
    state.withLock { $0.latest = (list, now) }
    return list
  }
}
