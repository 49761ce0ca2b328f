package import ForgeModel
package import ForgePorts

/// Runs `body`, and cancels and awaits it at `moment`. If it then still returns a value or throws a
/// `timeout` or `refused` error, that more specific result stands; `expired` replaces any other
/// error. An expired deadline is never reported as a cancellation, nor a cancellation as expiry.
package func withDeadline<Value: Sendable>(
  _ moment: Moment, on clock: any ForgeClock, expired: @escaping @Sendable () -> ForgeError,
  _ body: @escaping @Sendable () async throws(ForgeError) -> Value
) async throws(ForgeError) -> Value {
  let result = await withTaskGroup(of: Result<Value, ForgeError>?.self) {
    group -> Result<Value, ForgeError> in
    group.addTask {
      do throws(ForgeError) {
        return .success(try await body())
      } catch {
        return .failure(error)
      }
    }
    group.addTask {
      try? await clock.sleep(until: moment)
      return nil
    }
    defer { group.cancelAll() }
    while let ended = await group.next() {
      guard let ended else {
        group.cancelAll()
        continue
      }
      if clock.now >= moment, case .failure(let error) = ended,
        ![.timeout, .refused].contains(error.category)
      {
        return .failure(expired())
      }
      return ended
    }
    return .failure(.stopped)
  }
  return try result.get()
}
