import CTerminal
import ForgeModel
import ForgePrograms
import FoundationEssentials
import Glibc
import Subprocess
import SystemPackage

/// A program on the workstation, such as `ssh`, that shares this terminal.
enum ExternalProgram {
  static func find(_ name: String) -> String? {
    (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":")
      .map { "\($0)/\(name)" }.first(where: isProgram)
  }

  private static func isProgram(_ path: String) -> Bool {
    var isDirectory = false
    return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && !isDirectory
      && FileManager.default.isExecutableFile(atPath: path)
  }

  /// Runs the program `words[0]`, and returns its exit status as a shell would.
  static func run(_ words: [String], detached: Bool = false) async throws -> Int32 {
    _ = OutputQueue.standard.finish()
    var program = await Configuration.program(
      words[0], Array(words.dropFirst()), detached: detached)
    // A program that prompts for a password needs time to restore the terminal.
    program.platformOptions.teardownSequence = [
      .gracefulShutDown(allowedDurationToNextStep: .seconds(2))
    ]
    do {
      let result = try await Subprocess.run(
        program, input: .currentStandardInput, output: .currentStandardOutput,
        error: .currentStandardError)
      switch result.terminationStatus {
      case .exited(let status): return status
      case .signaled(let signal): return 128 + signal
      }
    } catch {
      try Task.checkCancellation()
      throw ForgeError(.configuration, "cannot run \(words[0])", observed: "\(error)")
    }
  }

  /// Ends this process with a program's exit status, which need not be an `ExitStatus`.
  static func exit(with status: Int32) -> Never {
    _ = OutputQueue.standard.finish()
    Glibc.exit(status)
  }

  /// Replaces this process with the program `words[0]`. Returns only if it is not in `PATH`.
  static func exec(_ words: [String]) throws {
    guard let path = find(words[0]) else { return }
    _ = OutputQueue.standard.finish()
    var arguments = unsafe words.map { unsafe strdup($0) } + [nil]
    ct_restore()
    unsafe execv(path, &arguments)
    throw ForgeError(
      .configuration, "cannot run \(path)", observed: Errno(rawValue: errno).description)
  }
}
