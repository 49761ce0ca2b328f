import Foundation
import Subprocess
import SystemPackage

@testable import ForgeModel
@testable import ForgeTestBasics

/// Helpers that run local programs. They avoid Foundation's `Process`, which serves all children
/// from one thread that blocks forever once a daemon such as sshd closes its inherited descriptors.
enum LocalProgram {
  static func run(
    _ words: [String], input: String = "", environment: [String: String]? = nil,
    directory: String? = nil
  ) async throws -> CommandResult {
    let result = try await Subprocess.run(
      .path(FilePath(words[0])), arguments: Arguments(Array(words.dropFirst())),
      environment: variables(environment), workingDirectory: directory.map { FilePath($0) },
      input: .fileDescriptor(try file(holding: input), closeAfterSpawningProcess: true),
      // The output is collected as bytes because `.string` decodes byte by byte in a debug build.
      output: .bytes(limit: 90 << 20), error: .bytes(limit: 8 << 20))
    TestCost.current.get()?.addEndedPrograms()
    let status: CommandResult.Status =
      switch result.terminationStatus {
      case .exited(let code): .exited(code)
      case .signaled(let code): .signalled("\(code)")
      }
    return CommandResult(
      status: status, standardOutput: String(decoding: result.standardOutput, as: UTF8.self),
      standardError: String(decoding: result.standardError, as: UTF8.self))
  }

  /// Writes a file so that it can safely be executed later. Foundation opens files without
  /// `O_CLOEXEC`, so the process of an exit test can inherit the descriptor. Until that process
  /// ends, executing the file fails with `ETXTBSY`.
  static func write(_ text: String, to path: String) throws {
    let file = try unsafe FileDescriptor.open(
      path, .writeOnly, options: [.create, .truncate, .closeOnExec],
      permissions: FilePermissions(rawValue: 0o666))
    _ = try file.closeAfter { try file.writeAll(text.utf8) }
  }

  /// Returns an unlinked temporary file that contains the text. A pipe would kill the test process
  /// with `SIGPIPE` if the program exited before reading all of its input.
  private static func file(holding text: String) throws -> FileDescriptor {
    let path = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
    let file = try unsafe FileDescriptor.open(
      path, .readWrite, options: [.create, .exclusiveCreate, .closeOnExec],
      permissions: .ownerReadWrite)
    unsafe unlink(path)
    try file.writeAll(text.utf8)
    try file.seek(offset: 0, from: .start)
    return file
  }

  private static func variables(_ chosen: [String: String]?) -> Environment {
    guard let chosen else { return .inherit }
    var all: [Environment.Key: String] = [:]
    for (name, value) in chosen { all[Environment.Key(stringLiteral: name)] = value }
    return .custom(all)
  }

  /// Starts a program in the background and returns its process ID.
  static func start(_ words: [String], input: FileDescriptor? = nil, log: String) async throws
    -> pid_t
  {
    let log = try unsafe FileDescriptor.open(
      log, .writeOnly, options: [.create, .truncate, .closeOnExec], permissions: .ownerReadWrite)
    let input =
      try unsafe input ?? FileDescriptor.open("/dev/null", .readOnly, options: .closeOnExec)
    let (started, starting) = AsyncThrowingStream<pid_t, any Error>.makeStream()
    Task {
      do {
        _ = try await Subprocess.run(
          .path(FilePath(words[0])), arguments: Arguments(Array(words.dropFirst())),
          input: .fileDescriptor(input, closeAfterSpawningProcess: true),
          output: .fileDescriptor(log, closeAfterSpawningProcess: false),
          error: .fileDescriptor(log, closeAfterSpawningProcess: true)
        ) { execution in
          starting.yield(execution.processIdentifier.value)
        }
        starting.finish()
      } catch {
        starting.finish(throwing: error)
      }
    }
    for try await pid in started { return pid }
    throw CocoaError(.executableLoad)
  }

  static func isRunning(_ pid: pid_t) -> Bool { kill(pid, 0) == 0 }
}
