import ForgeSupport

/// An executor that runs jobs on the calling thread, in an order that the seed chooses. Child
/// tasks, `async let` and default actors inherit it as their task executor preference. Unstructured
/// tasks and actors with a custom executor would bypass it.
final class SimulationExecutor: TaskExecutor {
  private struct State {
    var jobs: [UnownedJob] = []
    var generator: SeededGenerator
    var digest = TraceDigest()
    var count = 0
  }

  private let state: Locked<State>

  init(seed: UInt64) {
    state = Locked(State(generator: SeededGenerator(seed: seed, stream: "executor")))
  }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    state.withLock { $0.jobs.append(job) }
  }

  /// Runs one randomly chosen job, or returns false if no job is runnable.
  func runOne() -> Bool {
    let picked = state.withLock { state -> UnownedJob? in
      guard !state.jobs.isEmpty else { return nil }
      let index = state.generator.index(below: state.jobs.count)
      state.digest.combine(small: index)
      state.count += 1
      state.jobs.swapAt(index, state.jobs.count - 1)
      return state.jobs.removeLast()
    }
    guard let picked else { return false }
    unsafe picked.runSynchronously(on: asUnownedTaskExecutor())
    return true
  }

  var count: Int { state.withLock { $0.count } }

  /// A digest of every scheduling choice so far.
  var digest: UInt64 { state.withLock { $0.digest.value } }
}
