import CTerminal
import Dispatch
import ForgeEngine
import ForgeEvents
import ForgeModel
import ForgeSupport
import Glibc

/// The error of a command that Ctrl-C or a termination signal cancels.
struct Interrupted: Error {}

/// Runs `body`, and throws ``Interrupted`` if a signal cancels it or has already arrived. If `run`
/// is nil, the first signal cancels `body`. Otherwise, the first lets the running steps finish, and
/// the second cancels them. Of nested calls, the innermost receives the signal.
func withInterrupts<Value: Sendable>(
  to run: ForgeContext? = nil, _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  let (cancellations, canceller) = AsyncStream<Void>.makeStream()
  Interrupts.push(.init(run: run, canceller: canceller))
  defer { Interrupts.pop() }
  guard !Interrupts.stop.isRaised else { throw Interrupted() }
  return try await withThrowingTaskGroup(of: Value.self) { group in
    group.addTask { try await body() }
    group.addTask {
      for await _ in cancellations { break }
      throw Interrupted()
    }
    defer { group.cancelAll() }
    guard let value = try await group.next() else { throw Interrupted() }
    return value
  }
}

/// The process's handler of SIGINT, SIGTERM and SIGHUP. It stays until the process ends, so that no
/// signal is missed between two ``withInterrupts(to:_:)`` calls.
enum Interrupts {
  fileprivate struct Listener {
    let run: ForgeContext?
    let canceller: AsyncStream<Void>.Continuation
  }

  /// The request to stop, which the first signal raises for the rest of the command.
  static let stop = StopSignal()

  /// The time that canceled work has to release its lease and end its remote commands, which get
  /// SIGKILL after 5 s. A call into libvirt cannot be canceled.
  private static let cancellationLimit = DispatchTimeInterval.seconds(8)

  private static let state = Locked<(listeners: [Listener], isCanceled: Bool)>(([], false))
  private static let installation: Void = ct_catch_interrupts { receive() }

  fileprivate static func push(_ listener: Listener) {
    state.withLock { $0.listeners.append(listener) }
    installation
  }

  fileprivate static func pop() { state.withLock { _ = $0.listeners.popLast() } }

  private static func receive() {
    let isFirst = !stop.isRaised
    stop.raise()
    let (listeners, isCanceled) = state.withLock(\.self)
    guard let listener = listeners.last, !isCanceled else { exit() }
    listener.run?.emit(.interrupted(again: !isFirst))
    if isFirst, listener.run != nil { return }
    state.withLock { $0.isCanceled = true }
    listener.canceller.yield()
    DispatchQueue.global().asyncAfter(deadline: .now() + cancellationLimit) { exit() }
  }

  /// Ends the process as a kill would, which every command is built to survive.
  private static func exit() -> Never {
    ScriptOutput.finish(with: .interrupted, cause: .stopped)
    _ = OutputQueue.standard.finish(within: 1)
    _exit(ExitStatus.interrupted.rawValue)
  }
}
