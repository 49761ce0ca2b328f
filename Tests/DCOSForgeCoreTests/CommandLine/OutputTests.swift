import Foundation
import Glibc
import Testing

@testable import DCOSForge
@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests of output to destinations that are slow, closed or full.
@Suite(.limited(.io)) struct OutputTests {
  /// Commands that print a result without a cluster.
  static let commands = [
    "--help", "--version", "config schema", "config show", "explain machine-gone",
    "rehearse --seeds 1..1",
  ]

  @Test(arguments: TestSize.every(3, of: commands))
  func commandFailsWhenStandardOutputIsFull(_ command: String) async throws {
    try await Executable.inDirectory { program in
      #expect(try await program.run("init").succeeded)
      let whole = try await program.run(command.split(separator: " ").map(String.init))
      #expect(whole.succeeded)
      let result = try await program.runInShell(command + " >/dev/full")
      #expect(result.status == .exited(1))
      #expect(result.standardError.contains("No space left on device"))
    }
  }

  @Test func failureToWriteOutputOverridesTheCommandsOwnFailureExitCode() async throws {
    try await Executable.inDirectory { program in
      try program.write("version: 1\nclustr: x\n", to: "bad.yaml")
      let result = try await program.runInShell("validate -c bad.yaml -o json >/dev/full")
      #expect(result.status == .exited(1))
      #expect(result.standardError.contains("No space left on device"))
    }
  }

  @Test func brokenPipeOnOutputDoesNotChangeTheCommandsExitCode() async throws {
    try await Executable.inDirectory { program in
      let result = try await program.runInShell("config schema | head -n 1")
      #expect(result.succeeded)
      #expect(result.standardError.isEmpty)
      // The pipe's reader is closed before the first write. The pipe is tried as standard output
      // and as standard error.
      try #require(
        unsafe mkfifo(program.directory.appending(path: "p").path(percentEncoded: false), 0o600)
          == 0)
      let unread = try await program.runInShell("config schema 3<>p 4>p 3<&- >&4")
      #expect(unread == CommandResult(status: .exited(0)))
      let unseen = try await program.runInShell("init 3<>p 4>p 3<&- 2>&4")
      #expect(unseen.succeeded)
      #expect(try Samples.isStarter(program.read("dcosforge.yaml")))
      try program.write("version: 1\nclustr: x\n", to: "bad.yaml")
      let bad = try await program.runInShell("validate -c bad.yaml -o json 3<>p 4>p 3<&- >&4")
      #expect(bad.status == .exited(3))
    }
  }

  /// Unless dcosforge guards against it, the next file that the runtime opens would take the
  /// descriptor number of the closed standard output.
  @Test(arguments: ["endpoints --no-check", "config schema", "ssh --config --state-dir s"])
  func closedStandardOutputFailsOnlyCommandsThatPrintAResult(_ command: String) async throws {
    try await Executable.inDirectory { program in
      let closed = try await program.runInShell(command + " >&-")
      #expect(closed.status == .exited(1))
      #expect(closed.standardError.contains("Bad file descriptor"), "\(closed.standardError)")
      let silent = try await program.runInShell(command + " <&- 2>&-")
      #expect(silent.succeeded && !silent.standardOutput.isEmpty)
      let dark = try await program.runInShell("init --force -c new.yaml <&- >&- 2>&-")
      #expect(dark.succeeded)
      #expect(try Samples.isStarter(program.read("new.yaml")))
    }
  }

  @Test func outputQueueBuffersWritesWithoutBlockingWhileReaderIsStalled() async throws {
    let pipe = try Pipe()
    let queue = OutputQueue()
    for number in 0..<40 {
      queue.write([UInt8](repeating: UInt8(number), count: 100_000), to: pipe.input)
    }
    #expect(!queue.isEmpty)
    let waiter = Task { await queue.waitForCapacity() }
    waiter.cancel()
    await waiter.value
    let reader = Task { pipe.read(count: 4_000_000) }
    await queue.waitForCapacity()
    let bytes = await reader.value
    #expect(bytes.count == 4_000_000)
    #expect((0..<40).allSatisfy { bytes[$0 * 100_000 + 99_999] == UInt8($0) })
    #expect(queue.finish() == 0)
  }

  @Test func outputQueueWritesAllBytesToNonblockingDescriptor() async throws {
    let pipe = try Pipe()
    #expect(fcntl(pipe.input, F_SETFL, O_NONBLOCK) == 0)
    let queue = OutputQueue()
    queue.write([UInt8](repeating: 7, count: 1_000_000), to: pipe.input)
    #expect(pipe.read(count: 1_000_000).count == 1_000_000)
    #expect(queue.finish() == 0)
  }

  @Test func flushingTheOutputQueueTimesOutWhenNothingReadsThePipe() throws {
    let pipe = try Pipe()
    let queue = OutputQueue()
    queue.write([UInt8](repeating: 7, count: 1_000_000), to: pipe.input)
    #expect(queue.finish(within: 1) == ETIMEDOUT)
    #expect(pipe.read(count: 1_000_000).count == 1_000_000)
  }
}

private final class Pipe: Sendable {
  let input, output: Int32

  init() throws {
    var ends: [Int32] = [0, 0]
    try #require(unsafe pipe(&ends) == 0)
    output = ends[0]
    input = ends[1]
  }

  deinit {
    close(input)
    close(output)
  }

  func read(count: Int) -> [UInt8] {
    var bytes: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: 65_536)
    while bytes.count < count {
      let taken = unsafe Glibc.read(output, &piece, min(piece.count, count - bytes.count))
      guard taken > 0 else { break }
      bytes += piece.prefix(taken)
    }
    return bytes
  }
}
