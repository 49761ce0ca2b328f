import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// Tests of the prelude that all node scripts share, in a real bash.
@Suite(.limited(.io)) struct NodeScriptTests {
  private struct Value: Codable, Hashable { var value: String }

  static let hostile = [
    "", "plain", "it's", "'; rm -rf /; '", "$(id) `id` ${x} \\ \" !", "line\nline\r\n\ttab",
    "-n", "*?[a]{b,c}~", "\u{1}\u{1f}\u{7f}", "é ü 日本 😀 \u{fffd}", "a\\'b", "\\", "]^[",
    String(repeating: "x'\"\\\n", count: 500),
  ]

  @Test(.needs(.namespaces), arguments: hostile)
  func anyStringSurvivesShellQuotingAndJSONEncoding(_ text: String) async throws {
    let variables: ScriptVariables = ["value": text, "all": ["a b", text, ""]]
    let script =
      variables.text + NodeScript.file("prelude.sh")
      + #"json v value "$value"; for each in "${all[@]}"; do json l value "$each"; done; finish"#
    let report = try NodeReport(await LocalScript.run(script), of: "echo")
    #expect(report.records("v") == [Value(value: text)])
    #expect(report.records("l") == ["a b", text, ""].map(Value.init))
  }

  @Test(.needs(.namespaces)) func invalidUTF8InScriptOutputBecomesReplacementCharacters()
    async throws
  {
    let hostile = #"$'a\xff\xc3z\xed\xa0\x80\xe2\x82\xac\xf5\xc0\xaf'"#
    let script = NodeScript.file("prelude.sh") + "json v value \(hostile); finish"
    let report = try NodeReport(await LocalScript.run(script), of: "echo")
    let bad = "\u{fffd}"
    #expect(
      report.records("v")
        == [Value(value: "a\(bad)\(bad)z\(bad)\(bad)\(bad)€\(bad)\(bad)\(bad)")])
  }

  @Test(.needs(.root)) func scriptFailsWhenNotRunAsRoot() async throws {
    let script = NodeScript.file("prelude.sh") + "finish\n"
    let result = try await LocalScript.run(script, prefix: ["/usr/bin/setpriv", "--reuid=65534"])
    #expect(result.status == .exited(1))
    #expect(result.standardError.contains("must run as root"))
  }
}
