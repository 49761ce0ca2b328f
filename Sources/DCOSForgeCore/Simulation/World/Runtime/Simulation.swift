package import ForgePorts
import ForgeSupport

/// A runner of asynchronous code against a simulated world, on the calling thread. The same seed
/// always produces the same execution.
package enum Simulation {
  /// The limits beyond which a run counts as never finishing.
  package struct Limits: Hashable, Sendable {
    package var virtualTime = Duration.seconds(24 * 3600)
    package var jobs = 2_000_000

    package init() {}

    package static let standard = Limits()
  }

  package struct Outcome<Value: Sendable>: Sendable {
    package var value: Value
    /// A digest of every scheduling choice and event. A seed gives the same one in every process.
    package var digest: UInt64
    /// The duration in virtual time.
    package var elapsed: Duration
    package var jobs: Int
  }

  /// The reason why a simulated run did not finish.
  package struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Reason: Hashable, Sendable {
      /// A state in which no job is runnable and no task sleeps on the virtual clock.
      case deadlock
      case virtualTime
      case jobs
      case violation(String)
      /// A deliberate kill by the simulation.
      case killed
    }

    package var reason: Reason
    package var seed: UInt64
    package var moment: Moment
    package var lastEvents: [String]

    package var description: String {
      (["simulation failed: \(reason), seed \(seed), at \(moment.sinceStart)"] + lastEvents)
        .joined(separator: "\n  ")
    }
  }

  package static func run<Value: Sendable>(
    seed: UInt64, faults: FaultPlan = .none, limits: Limits = .standard,
    _ body: @escaping @Sendable (SimulatedCluster) async throws -> Value
  ) throws -> Outcome<Value> {
    try run(on: SimulatedCluster(seed: seed, faults: faults), limits: limits, body)
  }

  /// Runs `body` in an existing simulated world, as if it were a new dcosforge process.
  ///
  /// `body` may use only structured concurrency (child tasks, `async let` and default actors), and
  /// may wait only on the world's clock and adapters. This function throws ``Failure``, or the
  /// error that `body` throws.
  ///
  /// - `killAtChanges` kills the run as soon as the world's total count of changes reaches that
  ///   number. The run's connections then break, its calls have no further effect, and
  ///   ``Failure/Reason/killed`` is thrown.
  /// - `killAtJob` kills the run after that many executor jobs. A job ends at each `await` that
  ///   suspends.
  package static func run<Value: Sendable>(
    on cluster: SimulatedCluster, limits: Limits = .standard, killAtChanges: Int? = nil,
    killAtJob: Int? = nil,
    _ body: @escaping @Sendable (SimulatedCluster) async throws -> Value
  ) throws -> Outcome<Value> {
    let number = cluster.change { $0.beginRun(killAtChanges: killAtChanges) }
    defer { cluster.change { $0.endRun() } }
    let driver = Driver(cluster: cluster, run: number, limits: limits, killAtJob: killAtJob)
    let value = try driver.drive(body)
    return Outcome(
      value: value, digest: driver.executor.digest ^ cluster.read { $0.digest.value },
      elapsed: cluster.virtualClock.now.since(driver.start), jobs: driver.executor.count)
  }
}

extension SimulatedWorld {
  mutating func beginRun(killAtChanges: Int?) -> Int {
    run += 1
    isRunAlive = true
    self.killAtChanges = killAtChanges
    violation = nil
    emit(.runStarted(run))
    return run
  }

  mutating func endRun() {
    isRunAlive = false
    killAtChanges = nil
  }
}

/// A driver that runs jobs while any is runnable, and otherwise advances virtual time.
private struct Driver {
  let cluster: SimulatedCluster
  let limits: Simulation.Limits
  let killAtJob: Int?
  let executor: SimulationExecutor
  let start: Moment

  init(cluster: SimulatedCluster, run: Int, limits: Simulation.Limits, killAtJob: Int?) {
    self.cluster = cluster
    self.limits = limits
    self.killAtJob = killAtJob
    executor = SimulationExecutor(seed: cluster.seed &+ UInt64(run))
    start = cluster.virtualClock.now
  }

  func drive<Value: Sendable>(
    _ body: @escaping @Sendable (SimulatedCluster) async throws -> Value
  ) throws -> Value {
    let result = ResultBox<Value>()
    let cluster = cluster
    // The simulation's root task is its only unstructured task, and the loop below waits for it
    // synchronously.
    let root = Task(executorPreference: executor) {
      do {
        let value = try await body(cluster)
        result.set(.success(value))
      } catch {
        result.set(.failure(error))
      }
    }
    var reason = stopReason
    while reason == nil {
      if executor.runOne() {
        reason = stopReason
      } else if result.isSet, let result = result.get() {
        return try result.get()
      } else if let moment = cluster.virtualClock.nextMoment {
        advance(to: moment)
        reason = stopReason
      } else {
        reason = .deadlock
      }
    }
    let failure = failure(reason ?? .deadlock)
    cluster.change { $0.killRun() }
    root.cancel()
    drain(until: { result.isSet })
    throw failure
  }

  private func advance(to moment: Moment) {
    let next = min(moment, cluster.read { $0.nextMoment } ?? moment)
    cluster.virtualClock.advance(to: next)
    cluster.change { $0.advance(to: next) }
  }

  /// Runs the remaining jobs of a killed run so that its tasks finish. Their calls have no effect.
  private func drain(until isOver: () -> Bool) {
    let limit = executor.count + limits.jobs
    while executor.count < limit {
      if executor.runOne() { continue }
      guard !isOver(), let moment = cluster.virtualClock.nextMoment else { return }
      advance(to: moment)
    }
  }

  private var stopReason: Simulation.Failure.Reason? {
    let (violation, isAlive, now) = cluster.change { ($0.violation, $0.isRunAlive, $0.now) }
    if let violation { return .violation(violation) }
    let jobs = executor.count
    if !isAlive || jobs == killAtJob { return .killed }
    if jobs > limits.jobs { return .jobs }
    if now.since(start) > limits.virtualTime { return .virtualTime }
    return nil
  }

  private func failure(_ reason: Simulation.Failure.Reason) -> Simulation.Failure {
    let state = cluster.state
    return Simulation.Failure(
      reason: reason, seed: cluster.seed, moment: state.now,
      lastEvents: state.trace.suffix(12).map(\.description))
  }
}
