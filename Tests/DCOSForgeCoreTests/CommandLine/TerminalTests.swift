import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests that only dcosforge's own control sequences reach a terminal.
@Suite(.limited(.io)) struct TerminalTests {
  private static let hostile = "a\u{1B}[5mb\u{9B}5mc\u{202E}d\u{7F}"
  private static let replaced = "ab\u{FFFD}5mc\u{FFFD}d\u{FFFD}"

  @Test func errorMessageReplacesControlCharactersButKeepsItsOwnColors() async throws {
    try await Executable.inDirectory { program in
      let shown = try await program.runOnTerminal("explain '\(Self.hostile)'")
      #expect(shown.hasPrefix("\u{1B}[1;31merror:\u{1B}[0m \(Self.replaced): "), "\(shown)")
      #expect(shown.count { $0 == "\u{1B}" } == 2)
      // Error messages are meant for people, so they are sanitized even when standard error is not
      // a terminal.
      let noted = try await program.run("explain", Self.hostile)
      #expect(noted.standardError.hasPrefix("error: \(Self.replaced): "))
    }
  }

  @Test func dumbTerminalGetsPlainTextInsteadOfALiveProgressTable() async throws {
    try await Executable.inDirectory { program in
      let shown = try await program.runOnTerminal(
        "--version; TERM=dumb '\(Executable.path)' rehearse --watch")
      #expect(shown.contains("quorum") && !shown.contains("\u{1B}"), "\(shown.prefix(2000))")
    }
  }

  /// JSON uses `\u` escapes, not replacement characters, so the decoded value is unchanged.
  @Test func jsonOutputEscapesNonASCIIControlCharactersAndDELOnlyOnATerminal() async throws {
    try await Executable.inDirectory { program in
      let name = Self.hostile + ".yaml"
      try program.write("version: 2\n", to: name)
      let shown = try await program.runOnTerminal("validate -o json -c '\(name)'")
      #expect(shown.contains(#""a\u001b[5mb\u009b5mc\u202ed\u007f.yaml""#), "\(shown)")
      let printed = try await program.run("validate", "-o", "json", "-c", name)
      #expect(printed.standardOutput.contains(#""a\u001b[5mb"# + "\u{9B}5mc\u{202E}d\u{7F}.yaml\""))
      let report = try JSONDecoder().decode(Report.self, from: Data(shown.utf8))
      #expect(report.findings.map(\.file) == [name])
    }
  }

  private struct Report: Decodable {
    struct Finding: Decodable { var file: String }
    var findings: [Finding]
  }
}
