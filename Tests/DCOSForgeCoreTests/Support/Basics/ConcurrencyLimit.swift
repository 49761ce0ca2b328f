import Dispatch
import Foundation
import Testing

/// A limit on how many tests run at once, because Swift Testing would start them all.
struct ConcurrencyLimit: SuiteTrait, TestTrait, TestScoping {
  /// A group of tests with its own queue, so that the processors stay busy while other tests wait.
  enum Workload {
    /// Computation or simulation, without a real-time timeout.
    case cpu
    /// Waiting for processes, sockets or real time.
    case io
  }

  private static let processors = ProcessInfo.processInfo.activeProcessorCount
  private static let cpuSlots = AsyncSemaphore(processors)
  /// The slots for I/O tests. The upper bound keeps them within 1,024 file descriptors.
  private static let ioSlots = AsyncSemaphore(min(3 * processors, 12))

  let workload: Workload

  var isRecursive: Bool { true }

  /// Gives each test case its own concurrency slot, with two exceptions. A serialized suite or test
  /// keeps one slot for all of its cases; otherwise each case would wait for the whole queue. A
  /// test function with a time limit also keeps one slot, because the time limit starts before the
  /// scope of a case is entered.
  func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? {
    let isSerialized = test.traits.contains { $0 is ParallelizationTrait }
    let hasTimeLimit = !test.isSuite && test.timeLimit != nil
    return testCase != nil || isSerialized || hasTimeLimit ? self : nil
  }

  @concurrent func provideScope(
    for test: Test, testCase: Test.Case?,
    performing function: @concurrent @Sendable () async throws -> Void
  ) async throws {
    if TestCost.current.get() != nil { return try await function() }
    let slots = workload == .cpu ? Self.cpuSlots : Self.ioSlots
    await slots.wait()
    defer { slots.signal() }
    let cost = TestCost(of: test.id.nameComponents.joined(separator: "."))
    defer { cost.addEndedPrograms() }
    try await TestCost.current.withValue(cost) {
      try await withTaskExecutorPreference(workload == .cpu ? OvercommitExecutor(cost) : nil) {
        // Test cases that share a slot run one at a time.
        try await ParallelizationTrait.serialized.provideScope(
          for: test, testCase: testCase, performing: function)
      }
    }
  }
}

extension Trait where Self == ConcurrencyLimit {
  static func limited(_ workload: ConcurrencyLimit.Workload) -> Self { Self(workload: workload) }
}

/// A semaphore that admits tasks in the order of their arrival.
private final class AsyncSemaphore: @unchecked Sendable {
  private let lock = NSLock()
  private var free: Int
  private var waiters: [CheckedContinuation<Void, Never>] = []

  init(_ count: Int) { free = count }

  func wait() async {
    await withCheckedContinuation { (waiter: CheckedContinuation<Void, Never>) in
      let isAdmitted = lock.withLock {
        free -= 1
        if free < 0 { waiters.append(waiter) }
        return free >= 0
      }
      if isAdmitted { waiter.resume() }
    }
  }

  func signal() {
    let next = lock.withLock {
      free += 1
      return waiters.isEmpty ? nil : waiters.removeFirst()
    }
    next?.resume()
  }
}

/// An executor that keeps long computations off the cooperative pool, where they delay all timers.
private final class OvercommitExecutor: TaskExecutor {
  private let cost: TestCost

  init(_ cost: TestCost) { self.cost = cost }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    // Unlike a global queue, a serial one gets a thread even when all processors are busy.
    DispatchQueue(label: "test").async {
      self.cost.add(
        processorSeconds { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) })
    }
  }
}
