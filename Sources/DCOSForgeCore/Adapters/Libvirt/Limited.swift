import ForgeSupport

/// Runs `work`, or returns nil after `limit` or, with `abandonsOnCancel`, on cancellation. The work
/// is then canceled but not awaited, because a blocking libvirt call cannot be interrupted.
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
