import ForgeSupport

/// Runs `work` with a timeout, and returns nil if the timeout expires. A blocking libvirt call
/// cannot be interrupted. On a timeout, the work is therefore canceled and abandoned, without
/// waiting for it to finish. With `abandonsOnCancel`, it also is when the caller is canceled.
func runWithTimeout<Value: Sendable>(
  to limit: Duration, abandonsOnCancel: Bool = false, _ work: @escaping @Sendable () async -> Value
) async -> Value? {
  let task = Task { await work() }
  let timer = Task { try await Task.sleep(for: limit) }
  return await withTaskCancellationHandler {
    await withCheckedContinuation { (continuation: CheckedContinuation<Value?, Never>) in
      let waiter = Locked(Optional(continuation))
      Task {
        _ = await timer.result
        waiter.withLock { $0.take() }?.resume(returning: nil)
        task.cancel()
      }
      Task {
        let value = await task.value
        waiter.withLock { $0.take() }?.resume(returning: value)
        timer.cancel()
      }
    }
  } onCancel: {
    task.cancel()
    if abandonsOnCancel { timer.cancel() }
  }
}
