import ForgeSupport

/// This box passes the result of a simulated run's top-level task to the code that drives the
/// simulation.
final class ResultBox<Value: Sendable>: Sendable {
  private let result = Locked<Result<Value, any Error>?>(nil)
  private let hasResult = Locked(false)

  /// This is true once a result is stored. Reading it is much cheaper than copying the result.
  var isSet: Bool { hasResult.withLock { $0 } }

  func set(_ value: Result<Value, any Error>) {
    result.withLock { $0 = value }
    hasResult.withLock { $0 = true }
  }

  func get() -> Result<Value, any Error>? { result.withLock { $0 } }
}
