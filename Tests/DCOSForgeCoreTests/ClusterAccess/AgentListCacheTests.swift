import ForgeSupport
import Testing

@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestSimulated
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct AgentListCacheTests {
  private static let agents = AgentsReport(
    agents: (1...100).map {
      .init(hostname: "10.2.0.\($0)", id: "S\($0)", isActive: true, cpus: 1, memory: 512)
    }, source: "10.1.1.49")

  /// Callers that need a newer list must wait for the next query.
  @Test func concurrentCallersShareOneQueryForTheAgentList() throws {
    let (first, second, later, questions) = try Simulation.run(seed: 1) { cluster in
      let clock = cluster.context().clock
      let listing = AgentListCache()
      let questions = Locked(0)
      let began = clock.now
      @Sendable func answered(since began: Moment) async throws -> Int {
        try await withThrowingTaskGroup(of: Bool.self) { group in
          for _ in 1...100 {
            group.addTask {
              let list = try await listing.latest(since: began, clock, isEnough: { _ in true }) {
                () throws(ForgeError) in
                questions.withLock { $0 += 1 }
                do { try await clock.sleep(for: .seconds(1)) } catch { throw ForgeError.stopped }
                return Self.agents
              }
              return list != nil
            }
          }
          return try await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
      }
      let first = try await answered(since: began)
      let second = try await answered(since: began)
      // A list that was fetched before an installation started is too old to verify that
      // installation.
      let later = try await answered(since: clock.now)
      return (first, second, later, questions.withLock { $0 })
    }.value
    #expect(first == 1 && second == 100 && later == 0)
    #expect(questions == 1)
  }

  @Test func listOf100AgentsIsRefetchedAtMostEveryFiveSecondsAndOnlyIfACallerNeedsMore() throws {
    let questions = try Simulation.run(seed: 1) { cluster in
      let clock = cluster.context().clock
      let listing = AgentListCache()
      let questions = Locked(0)
      var counts: [Int] = []
      for (isEnough, pause) in [(false, 3), (false, 3), (false, 6), (true, 0)] {
        let began = isEnough ? Moment(sinceStart: .zero) : clock.now
        _ = try await listing.latest(since: began, clock, isEnough: { _ in isEnough }) {
          () throws(ForgeError) in
          questions.withLock { $0 += 1 }
          return Self.agents
        }
        counts.append(questions.withLock { $0 })
        try await clock.sleep(for: .seconds(pause))
      }
      return counts
    }.value
    #expect(questions == [1, 1, 2, 2])
  }
}
