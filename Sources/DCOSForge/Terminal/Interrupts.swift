import CTerminal
import Dispatch
import ForgeEngine
import ForgeEvents
import Glibc

/// This error is thrown when the operator cancels a command with Ctrl-C or a termination signal.
struct Interrupted: Error {}

/// Runs `body`, and throws ``Interrupted`` if Ctrl-C cancels it.
///
/// If `run` is nil, the first Ctrl-C cancels `body`. Otherwise, the first Ctrl-C lets the running
/// steps finish, and the second one cancels them.
func withInterrupts<Value: Sendable>(
  to run: ForgeContext? = nil, _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  let interrupts = Interrupts()
  let stream = interrupts.stream
  defer { interrupts.end() }
  return try await withThrowingTaskGroup(of: Value?.self) { group in
    group.addTask { try await body() }
    group.addTask {
      for await _ in stream {
        let cancels = run?.stop.isRaised ?? true
        run?.emit(.interrupted(again: cancels))
        if cancels { throw Interrupted() }
        run?.stop.raise()
      }
      return nil
    }
    defer { group.cancelAll() }
    while let value = try await group.next() {
      if let value { return value }
    }
    throw Interrupted()
  }
}

/// Delivers SIGINT, SIGTERM and SIGHUP as an asynchronous stream.
private struct Interrupts {
  let stream: AsyncStream<Void>
  private let numbers: [Int32]
  private let sources: [any DispatchSourceSignal]
  private let continuation: AsyncStream<Void>.Continuation

  init() {
    let (stream, continuation) = AsyncStream<Void>.makeStream()
    let queue = DispatchQueue(label: "dcosforge.signals")
    // Leave SIGHUP alone if it is already ignored, as it is under nohup.
    numbers = [SIGINT, SIGTERM, SIGHUP].filter { $0 != SIGHUP || ct_ignores($0) == 0 }
    sources = numbers.map { number in
      signal(number, SIG_IGN)
      let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
      source.setEventHandler { @Sendable in continuation.yield() }
      source.resume()
      return source
    }
    self.stream = stream
    self.continuation = continuation
  }

  /// Finishes the stream and restores the default signal handlers.
  func end() {
    for source in sources { source.cancel() }
    continuation.finish()
    for number in numbers { signal(number, SIG_DFL) }
  }
}
