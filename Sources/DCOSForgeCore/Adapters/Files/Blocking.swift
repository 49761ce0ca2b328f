import Dispatch
import ForgeModel

/// Runs blocking work on a dedicated thread. With a single CPU, the cooperative pool has only one
/// thread, and the task that renews the lease needs it.
func blocking<Value: Sendable>(
  _ work: @escaping @Sendable () throws(ForgeError) -> Value
) async throws(ForgeError) -> Value {
  // A simulation runs on its own executor, and would mistake waiting for another thread for a
  // deadlock.
  let isOnPool = unsafe withUnsafeCurrentTask { unsafe $0?.unownedTaskExecutor == nil }
  guard isOnPool else { return try work() }
  let result: Result<Value, ForgeError> = await withCheckedContinuation { continuation in
    // Unlike the global queue, a serial queue gets a thread even if there are already as many as
    // CPUs.
    DispatchQueue(label: "dcosforge.files").async {
      continuation.resume(returning: Result(catching: work))
    }
  }
  return try result.get()
}
