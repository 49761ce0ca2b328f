internal import Foundation

/// A value behind a lock. It replaces `Mutex`, for which Thread Sanitizer reports false races.
@safe @usableFromInline package final class Locked<Value: ~Copyable>: @unchecked Sendable {
  private let lock = NSLock()
  @usableFromInline var value: Value

  package init(_ value: consuming Value) { self.value = value }

  /// Calls `body` with exclusive access to the value. `body` must not block.
  @inlinable package func withLock<Result, Failure: Error>(
    _ body: (inout Value) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    acquire()
    defer { release() }
    return try body(&value)
  }

  @usableFromInline func acquire() { lock.lock() }
  @usableFromInline func release() { lock.unlock() }
}
