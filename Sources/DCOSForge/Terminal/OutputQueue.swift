import Dispatch
import ForgeSupport
import Glibc

/// A queue that writes output in order on its own thread, so that a stalled reader cannot delay
/// lease renewals, timeouts or signal handling.
final class OutputQueue: Sendable {
  static let standard = OutputQueue()

  /// The number of queued bytes above which ``waitForCapacity()`` suspends.
  static let backpressureThreshold = 1 << 20
  /// The number of queued bytes above which further output is dropped.
  private static let limit = 64 << 20

  private struct State {
    var waiting = 0
    /// The errno of each descriptor's first failed write, after which its output is discarded.
    var faults: [Int32: Int32] = [:]
    var callers: [Int: CheckedContinuation<Void, Never>] = [:]
    var nextCaller = 0
  }

  private let state = Locked(State())
  private let thread = DispatchQueue(label: "dcosforge.output")

  /// Queues the bytes to be written in one piece.
  func write(_ bytes: [UInt8], to descriptor: Int32) {
    let isTaken = state.withLock { state in
      guard state.faults[descriptor] == nil else { return false }
      guard state.waiting <= Self.limit else {
        state.faults[descriptor] = ENOBUFS
        return false
      }
      state.waiting += bytes.count
      return true
    }
    guard isTaken else { return }
    thread.async {
      let fault = self.writeError(descriptor) ?? Self.put(bytes, to: descriptor)
      self.wrote(bytes.count, to: descriptor, fault)
    }
  }

  /// Whether no output is queued. Displays skip frames otherwise, as nobody would see them.
  var isEmpty: Bool { state.withLock { $0.waiting == 0 } }

  /// Waits until the reader of the output has caught up, or until the task is canceled.
  func waitForCapacity() async {
    let id = state.withLock { state in
      state.nextCaller += 1
      return state.nextCaller
    }
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let waits = state.withLock { state in
          guard state.waiting > Self.backpressureThreshold, !Task.isCancelled else { return false }
          state.callers[id] = continuation
          return true
        }
        if !waits { continuation.resume() }
      }
    } onCancel: {
      state.withLock { $0.callers.removeValue(forKey: id) }?.resume()
    }
  }

  /// Blocks until all output is written, and returns 0, `ETIMEDOUT` or the errno of a failed write
  /// to standard output. A signal during the wait terminates the process.
  func finish(within seconds: Int? = nil) -> Int32 {
    let end = DispatchWorkItem {}
    thread.async(execute: end)
    let limit = seconds.map { DispatchTime.now() + .seconds($0) } ?? .distantFuture
    guard end.wait(timeout: limit) == .success else { return ETIMEDOUT }
    return state.withLock { $0.faults[STDOUT_FILENO] ?? 0 }
  }

  /// Returns the errno of the descriptor's first failed write.
  func writeError(_ descriptor: Int32) -> Int32? { state.withLock { $0.faults[descriptor] } }

  private func wrote(_ count: Int, to descriptor: Int32, _ fault: Int32?) {
    let callers = state.withLock { state in
      state.waiting -= count
      if let fault { state.faults[descriptor] = state.faults[descriptor] ?? fault }
      guard state.waiting <= Self.backpressureThreshold else {
        return [CheckedContinuation<Void, Never>]()
      }
      defer { state.callers = [:] }
      return Array(state.callers.values)
    }
    for caller in callers { caller.resume() }
  }

  /// Writes all of the bytes, even to a nonblocking descriptor. Returns errno on failure.
  private static func put(_ bytes: [UInt8], to descriptor: Int32) -> Int32? {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = unsafe rest.withUnsafeBytes {
        unsafe Glibc.write(descriptor, $0.baseAddress, $0.count)
      }
      switch count {
      case 0...: rest = rest.dropFirst(count)
      case _ where errno == EINTR: continue
      case _ where errno == EAGAIN:
        var wanted = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        _ = unsafe poll(&wanted, 1, -1)
      default: return errno
      }
    }
    return nil
  }
}
