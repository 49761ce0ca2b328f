import ForgeSupport

/// Runs `work` with a timeout, and returns nil if the timeout expires.
///
/// A blocking libvirt call cannot be interrupted. On a timeout, the work is therefore canceled and
/// abandoned, without waiting for it to finish.
func runWithTimeout<Value: Sendable>(
  to limit: Duration, _ work: @escaping @Sendable () async -> Value
) async -> Value? {
  let task = Task { await work() }
  return await withTaskCancellationHandler {
    await withCheckedContinuation { (continuation: CheckedContinuation<Value?, Never>) in
      let waiter = Locked(Optional(continuation))
      let timer = Task {
        try await Task.sleep(for: limit)
        waiter.withLock { $0.take() }?.resume(returning: nil)
        task.cancel()
      }
      Task {
        let value = await task.value
        timer.cancel()
        waiter.withLock { $0.take() }?.resume(returning: value)
      }
    }
  } onCancel: {
    task.cancel()
  }
}
