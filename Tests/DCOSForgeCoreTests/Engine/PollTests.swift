import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSimulated
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct PollTests {
  private static let cause = ForgeError(.timeout, "clock not synchronized")

  /// Polls for 2 seconds with a check that never succeeds.
  private func wait(
    every interval: PollInterval, secondCheckHangs: Bool = false
  ) throws -> (error: ForgeError?, took: Duration) {
    try Simulation.run(on: SimulatedCluster(seed: 1)) {
      cluster -> (error: ForgeError?, took: Duration) in
      let context = cluster.context()
      let started = cluster.clock.now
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
  func pollEndsAtItsDeadlineEvenWhenTheIntervalIsLonger(_ interval: PollInterval) throws {
    let (error, took) = try wait(every: interval)
    #expect(error == Self.cause)
    #expect(took >= .milliseconds(1800) && took <= .seconds(2))
  }

  @Test(arguments: [1, 8, 40])
  func pollWithBackoffNoticesSuccessAtMostTenPercentLateAndRecordsThatDelay(seconds: Int) throws {
    let lag = Locked(Duration.zero)
    let late = try Simulation.run(on: SimulatedCluster(seed: 1)) { cluster -> Duration in
      let context = cluster.context()
      let due = cluster.clock.now.advanced(by: .seconds(seconds))
      try await PollLag.$total.withValue(lag) {
        try await context.poll(
          until: due.advanced(by: .seconds(60)),
          every: .backoff(from: .milliseconds(100), upTo: nil)
        ) { () async throws(ForgeError) -> PollResult<Void> in
          context.clock.now >= due ? .done(()) : .pending("waiting", Self.cause)
        }
      }
      return context.clock.now.since(due)
    }.value
    #expect(late <= .seconds(seconds) / 10)
    #expect(lag.withLock(\.self) > late)
  }

  @Test func nudgeEndsAPauseThatHasGrownAndResetsTheBackoff() throws {
    let late = try Simulation.run(on: SimulatedCluster(seed: 1)) { cluster in
      let context = cluster.context()
      let prompted = context.clock.now.advanced(by: .seconds(600))
      let due = prompted.advanced(by: .seconds(2))
      async let _: Void = {
        try await context.clock.sleep(until: prompted)
        context.nudge.send(at: prompted)
      }()
      try await context.poll(
        until: due.advanced(by: .seconds(600)), every: .backoff(from: .milliseconds(100), upTo: nil)
      ) { () async throws(ForgeError) -> PollResult<Void> in
        context.clock.now >= due ? .done(()) : .pending("waiting", Self.cause)
      }
      return context.clock.now.since(due)
    }.value
    #expect(late <= .milliseconds(200))
  }

  @Test func pollThatTimesOutDuringACheckThrowsTheErrorOfThePreviousCheck() throws {
    #expect(try wait(every: .fixed(.seconds(1)), secondCheckHangs: true).error == Self.cause)
  }
}
