import ForgeSupport

/// A box that passes the result of a run's top-level task to the simulation's driver.
final class ResultBox<Value: Sendable>: Sendable {
  private let result = Locked<Result<Value, any Error>?>(nil)
  private let hasResult = Locked(false)

  /// Whether a result is stored, which is much cheaper to read than the result.
  var isSet: Bool { hasResult.withLock { $0 } }

  func set(_ value: Result<Value, any Error>) {
    result.withLock { $0 = value }
    hasResult.withLock { $0 = true }
  }

  func get() -> Result<Value, any Error>? { result.withLock { $0 } }
}
