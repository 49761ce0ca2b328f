import Testing

@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestSimulated
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct SimulationTests {
  private actor Log {
    var lines: [Int] = []
    func add(_ line: Int) { lines.append(line) }
  }

  /// Returns the order in which seven tasks that each sleep three times write to a shared actor.
  private func interleaving(seed: UInt64) throws -> Simulation.Outcome<[Int]> {
    try Simulation.run(seed: seed) { cluster in
      let log = Log()
      try await withThrowingTaskGroup(of: Void.self) { group in
        for number in 1...7 {
          group.addTask {
            for _ in 1...3 {
              try await cluster.clock.sleep(for: .seconds(5))
              await log.add(number)
            }
          }
        }
        try await group.waitForAll()
      }
      return await log.lines
    }
  }

  @Test func sameSeedProducesTheSameTaskOrder() throws {
    let one = try interleaving(seed: 1)
    let two = try interleaving(seed: 1)
    #expect(one.value == two.value)
    #expect(one.digest == two.digest)
    #expect(one.elapsed == .seconds(15))
  }

  @Test func differentSeedsProduceDifferentTaskOrders() throws {
    let traces = try (1...20).map { try interleaving(seed: $0).value }
    #expect(Set(traces).count > 15)
  }

  /// Swift seeds its hashing per process, so only a second one can expose a reliance on hash order.
  @Test func sameSeedProducesTheSameSimulationDigestInAnotherProcess() async throws {
    let digest = try SmallWorld.digest(seed: 1)
    // This hash of the simulation's events changes with the simulated behavior, with the calls that
    // the VMs make, and with how the Swift runtime splits tasks into jobs.
    #expect(digest == 143_495_965_086_291_234)
    let result = try await #require(
      processExitsWith: .success, observing: [\.standardOutputContent]
    ) {
      print("digest \(try SmallWorld.digest(seed: 1)).")
    }
    let output = String(decoding: result.standardOutputContent, as: UTF8.self)
    #expect(output.contains("digest \(digest)."))
  }

  @Test func simulationDetectsADeadlock() throws {
    let failure = #expect(throws: Simulation.Failure.self) {
      try Simulation.run(seed: 3) { _ in
        let (stream, continuation) = AsyncStream<Void>.makeStream()
        for await _ in stream {}
        continuation.finish()
      }
    }
    #expect(failure?.reason == .deadlock)
    #expect(failure?.seed == 3)
  }

  @Test func simulationAbortsAnEndlessSleepLoopAtItsVirtualTimeLimit() throws {
    let failure = #expect(throws: Simulation.Failure.self) {
      try Simulation.run(seed: 3) { cluster in
        while true { try await cluster.clock.sleep(for: .seconds(3600)) }
      }
    }
    #expect(failure?.reason == .virtualTime)
  }

  @Test func simulationAbortsAnEndlessBusyLoopAtItsLimitOnExecutorJobs() throws {
    var limits = Simulation.Limits.standard
    limits.jobs = 500
    let failure = #expect(throws: Simulation.Failure.self) {
      try Simulation.run(seed: 3, limits: limits) { _ in
        while !Task.isCancelled { await Task.yield() }
      }
    }
    #expect(failure?.reason == .jobs)
  }

  @Test func cancellationWakesASleepingTask() throws {
    let outcome = try Simulation.run(seed: 9) { cluster in
      await withTaskGroup(of: Bool.self) { group in
        group.addTask { (try? await cluster.clock.sleep(for: .seconds(1000))) == nil }
        group.addTask {
          try? await cluster.clock.sleep(for: .seconds(1))
          return true
        }
        let first = await group.next()
        group.cancelAll()
        return (first, await group.next(), cluster.clock.now.sinceStart)
      }
    }
    #expect(outcome.value.0 == true)
    #expect(outcome.value.1 == true)
    #expect(outcome.value.2 == .seconds(1))
  }

  @Test func awaitingATaskOutsideTheSimulationIsReportedAsADeadlock() throws {
    let escaped = Task.detached { try? await Task.sleep(for: .seconds(3600)) }
    defer { escaped.cancel() }
    let failure = #expect(throws: Simulation.Failure.self) {
      try Simulation.run(seed: 5) { _ in await escaped.value }
    }
    #expect(failure?.reason == .deadlock)
  }
}
