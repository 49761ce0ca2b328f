import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

extension SSHServerTests {
  @Test func quotedArgumentsReachLoginShellAndDashUnchanged() async throws {
    let server = try await SSHServer()
    let connection = try await server.open()
    let words = HostileArguments.all
    let lines = try words.map { try ShellCommand.line(["printf", "<%s>", $0]) }
    let expected = words.map { "<\($0)>" }.joined()
    let script = lines.joined(separator: ";")
    let login = try await connection.run(.shell(script), timeout: .seconds(60))
    #expect(login == CommandResult(status: .exited(0), standardOutput: expected))
    let dashes = try lines.map { try ShellCommand.line(["dash", "-c", $0]) }
    let dash = try await connection.run(
      .shell(dashes.joined(separator: ";")), timeout: .seconds(60))
    #expect(dash == CommandResult(status: .exited(0), standardOutput: expected))
    let short = try ShellCommand.line(["printf", "<%s>"] + words.filter { $0.utf8.count < 1000 })
    let argument = try await connection.execute(short, timeout: .seconds(60))
    #expect(
      argument.standardOutput
        == words.filter { $0.utf8.count < 1000 }.map { "<\($0)>" }.joined())
  }
}
