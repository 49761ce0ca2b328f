import Foundation

@testable import ForgeModel
@testable import ForgeTestSamples

/// The built executable, run in a folder of its own.
struct Executable {
  let directory: URL

  /// Makes the folder, calls the body, removes the folder.
  static func inDirectory(_ body: (Executable) async throws -> Void) async throws {
    let directory = FileManager.default.temporaryDirectory
      .appending(path: "dcosforge-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    try await body(Executable(directory: directory))
  }

  func write(_ text: String, to name: String) throws {
    try text.write(to: directory.appending(path: name), atomically: true, encoding: .utf8)
  }

  /// An image and an installer, as far as their first bytes go.
  func writeArtifacts() throws {
    try Data(SampleFiles.qcow2).write(to: directory.appending(path: "image"))
    try write(SampleFiles.installer, to: "installer")
  }

  func read(_ name: String) throws -> String {
    try String(contentsOf: directory.appending(path: name), encoding: .utf8)
  }

  func run(_ arguments: String..., input: String = "", environment: [String: String] = [:])
    async throws -> CommandResult
  {
    try await run(arguments, input: input, environment: environment)
  }

  /// Runs it as part of a line of the shell.
  func runInShell(_ line: String) async throws -> CommandResult {
    try await LocalProgram.run(
      ["/bin/bash", "-o", "pipefail", "-c", "'\(Self.path)' \(line)"],
      directory: directory.path(percentEncoded: false))
  }

  /// Runs a script of bash in which it has its name; all that is printed is standard output.
  func runNamed(in script: String) async throws -> CommandResult {
    let programs = URL(filePath: Self.path).deletingLastPathComponent().path(percentEncoded: false)
    return try await LocalProgram.run(
      ["/bin/bash", "-euo", "pipefail", "-c", "exec 2>&1\n" + script],
      environment: ["PATH": "\(programs):/usr/bin:/bin"],
      directory: directory.path(percentEncoded: false))
  }

  /// Runs it as part of a line of the shell on a terminal with colours; gives all that this gets.
  func runOnTerminal(_ line: String) async throws -> String {
    let command = "TERM=xterm NO_COLOR= '\(Self.path)' \(line)"
    let result = try await LocalProgram.run(
      ["/usr/bin/script", "--quiet", "--command", command, "/dev/null"],
      directory: directory.path(percentEncoded: false))
    return result.standardOutput.replacing("\r\n", with: "\n")
  }

  /// The test runner lies beside the executable.
  static let path = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()
    .deletingLastPathComponent().appending(path: "dcosforge").path(percentEncoded: false)

  func run(_ arguments: [String], input: String = "", environment: [String: String] = [:])
    async throws -> CommandResult
  {
    try await LocalProgram.run(
      [Self.path] + arguments, input: input, environment: environment,
      directory: directory.path(percentEncoded: false))
  }
}
