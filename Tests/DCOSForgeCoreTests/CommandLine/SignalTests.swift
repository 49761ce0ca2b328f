import Glibc
import Testing

@testable import DCOSForge
@testable import ForgeTestBasics

/// Tests that each run in a process of their own, to which they send real signals.
@Suite(.limited(.io)) struct SignalTests {
  /// Sends the signal to this process, and waits for far longer than its delivery takes.
  private static func signalAndWait(_ number: Int32) async throws {
    kill(getpid(), number)
    try await Task.sleep(for: .seconds(60))
  }

  @Test(arguments: [SIGINT, SIGTERM, SIGHUP]) func signalCancelsWorkAfterEarlierWork(
    number: Int32
  ) async {
    await #expect(processExitsWith: .success) { [number = number as Int32] in
      signal(SIGHUP, SIG_DFL)
      for _ in 1...3 { try await withInterrupts { try await Task.sleep(for: .milliseconds(20)) } }
      await #expect(throws: Interrupted.self) {
        try await withInterrupts { try await Self.signalAndWait(number) }
      }
    }
  }

  @Test func signalEndsTheProcessWhenNoWorkCanBeCanceled() async {
    await #expect(processExitsWith: .exitCode(130)) {
      try await withInterrupts {}
      try await Self.signalAndWait(SIGINT)
    }
  }

  @Test func noWorkBeginsAfterASignal() async {
    await #expect(processExitsWith: .success) {
      try? await withInterrupts { try await Self.signalAndWait(SIGINT) }
      await #expect(throws: Interrupted.self) { try await withInterrupts {} }
    }
  }

  @Test func secondSignalEndsTheProcessIfTheWorkIgnoresItsCancellation() async {
    await #expect(processExitsWith: .exitCode(130)) {
      try await withInterrupts {
        try? await Self.signalAndWait(SIGINT)
        kill(getpid(), SIGINT)
        for _ in 1...60 { sleep(1) }
      }
    }
  }
}
