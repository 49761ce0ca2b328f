import ForgeSupport

/// Carries the result of a run's root task to the driver.
final class ResultBox<Value: Sendable>: Sendable {
  private let result = Locked<Result<Value, any Error>?>(nil)
  private let hasResult = Locked(false)

  /// Whether there is a result; this costs far less than a copy of it.
  var isSet: Bool { hasResult.withLock { $0 } }

  func set(_ value: Result<Value, any Error>) {
    result.withLock { $0 = value }
    hasResult.withLock { $0 = true }
  }

  func get() -> Result<Value, any Error>? { result.withLock { $0 } }
}
