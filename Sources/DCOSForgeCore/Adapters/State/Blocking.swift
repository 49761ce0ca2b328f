import Dispatch
import ForgeModel

/// Runs work that may block for long on a thread of its own.
///
/// On one CPU the cooperative pool has one thread, and the lease's heartbeat needs it.
func blocking<Value: Sendable>(
  _ work: @escaping @Sendable () throws(ForgeError) -> Value
) async throws(ForgeError) -> Value {
  // A simulation is not on the pool, and would take the wait for a deadlock.
  let isOnPool = unsafe withUnsafeCurrentTask { unsafe $0?.unownedTaskExecutor == nil }
  guard isOnPool else { return try work() }
  let result: Result<Value, ForgeError> = await withCheckedContinuation { continuation in
    // Unlike the global queue, a serial one gets a thread beyond the number of CPUs.
    DispatchQueue(label: "dcosforge.files").async {
      continuation.resume(returning: Result(catching: work))
    }
  }
  return try result.get()
}
