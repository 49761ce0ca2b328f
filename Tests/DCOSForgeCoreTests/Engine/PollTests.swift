import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeSimulation
@testable import ForgeTestBasics
@testable import ForgeTestSimulated

@Suite(.limited(.cpu)) struct PollTests {
  private static let cause = ForgeError(.timeout, "clock not synchronized")

  /// How a wait of 2 s ends whose checks stay pending, and after how long.
  private func wait(
    every interval: PollInterval, secondCheckHangs: Bool = false
  ) throws -> (error: ForgeError?, took: Duration) {
    try Simulation.run(on: SimulatedCluster(seed: 1)) {
      cluster -> (error: ForgeError?, took: Duration) in
      let (context, started) = (cluster.context(), cluster.clock.now)
      let deadline = started.advanced(by: .seconds(2))
      do throws(ForgeError) {
        try await context.poll(until: deadline, every: interval) {
          () async throws(ForgeError) -> PollResult<Void> in
          guard secondCheckHangs, context.clock.now > started else {
            return .pending("waiting", Self.cause)
          }
          try? await context.clock.sleep(until: deadline)
          throw .stopped
        }
        return (nil, .zero)
      } catch {
        return (error, context.clock.now.since(started))
      }
    }.value
  }

  @Test(arguments: [PollInterval.fixed(.seconds(3)), .atLeast(.seconds(3))])
  func aWaitShorterThanItsIntervalLastsAsLongAsItSays(_ interval: PollInterval) throws {
    let (error, took) = try wait(every: interval)
    #expect(error == Self.cause)
    #expect(took >= .milliseconds(1800) && took <= .seconds(2))
  }

  @Test func aCheckThatTheDeadlineCutsShortKeepsTheLastCause() throws {
    #expect(try wait(every: .fixed(.seconds(1)), secondCheckHangs: true).error == Self.cause)
  }
}
