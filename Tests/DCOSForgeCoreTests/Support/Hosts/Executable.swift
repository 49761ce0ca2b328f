import Foundation

@testable import ForgeModel
@testable import ForgeTestSamples

/// The built `dcosforge` executable, run in a temporary directory.
struct Executable {
  let directory: URL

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

  /// Writes a fake base image and a fake installer, in which only the first bytes are realistic.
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

  /// Runs `dcosforge` in bash, followed by `line`, which may contain pipes and redirections.
  func runInShell(_ line: String) async throws -> CommandResult {
    try await LocalProgram.run(
      ["/bin/bash", "-o", "pipefail", "-c", "'\(Self.path)' \(line)"],
      directory: directory.path(percentEncoded: false))
  }

  /// Runs a bash script with `dcosforge` on its `PATH`, merging standard error into the output.
  func runScriptWithToolOnPath(in script: String) async throws -> CommandResult {
    let programs = URL(filePath: Self.path).deletingLastPathComponent().path(percentEncoded: false)
    return try await LocalProgram.run(
      ["/bin/bash", "-euo", "pipefail", "-c", "exec 2>&1\n" + script],
      environment: ["PATH": "\(programs):/usr/bin:/bin"],
      directory: directory.path(percentEncoded: false))
  }

  /// Runs `dcosforge` with the shell text `line` on a color terminal, and returns all output.
  func runOnTerminal(_ line: String) async throws -> String {
    let command = "TERM=xterm NO_COLOR= '\(Self.path)' \(line)"
    let result = try await LocalProgram.run(
      ["/usr/bin/script", "--quiet", "--command", command, "/dev/null"],
      directory: directory.path(percentEncoded: false))
    return result.standardOutput.replacing("\r\n", with: "\n")
  }

  /// The path of `dcosforge`, which is next to the test runner.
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
