import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests of the bash syntax of every script as a node receives it. `make lint` runs shellcheck on
/// the source files.
@Suite(.limited(.io)) struct ScriptSyntaxTests {
  @Test func everyNodeScriptPassesTheBashSyntaxCheck() async throws {
    for task in try HostileNumberTests.samples().map(\.task) {
      let result = try await LocalProgram.run([LocalScript.bash, "-n"], input: task.script)
      #expect(result.succeeded && result.standardError == "", "\(task.kind)")
    }
  }
}
