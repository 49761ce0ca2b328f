import ForgeSupport
import FoundationEssentials
import Testing

@testable import ForgeModel
@testable import ForgeReporting

@Suite struct FindingTextTests {
  private let finding = Finding(
    id: "unknown-key", "no key \"b\"", hint: "did you mean \"c\"?",
    at: SourcePosition(file: "f.yaml", line: 12, column: 4), sourceLine: "\ta: b")

  @Test func validationErrorShowsItsPositionSourceLineCaretAndHint() {
    #expect(
      FindingText(usesColor: false).render([finding]) == """
        f.yaml:12:4: error: no key "b" [unknown-key]
          12 |  a: b
             |    ^
          hint: did you mean "c"?
        1 error

        """)
  }

  @Test func errorAndCaretAreRedWhenColorIsEnabled() {
    let text = FindingText(usesColor: true).render([finding]).content
    #expect(text.contains("\u{1B}[1;31merror:\u{1B}[0m"))
    #expect(text.contains("\u{1B}[1;31m^\u{1B}[0m"))
  }

  @Test func lastLineOfValidationOutputCountsErrorsAndWarnings() {
    var warning = finding
    warning.severity = .warning
    let text = FindingText(usesColor: false)
    #expect(text.render([finding, warning, warning]).content.hasSuffix("1 error, 2 warnings\n"))
    #expect(text.render([]).content.isEmpty)
  }

  @Test func terminalControlCharactersAreReplaced() {
    let hostile = Finding(
      id: "x", "a\u{1B}[2Jb\u{9B}", at: SourcePosition(file: "f\n", line: 1, column: 3),
      sourceLine: "\u{202E}\u{7}c")
    let text = FindingText(usesColor: false).render([hostile]).content
    let scalars = text.unicodeScalars.filter { $0 != "\n" }
    #expect(!scalars.contains { [.control, .format].contains($0.properties.generalCategory) })
  }

  @Test(arguments: [("ab", 2, 1), ("漢字x", 3, 4), ("e\u{301}x", 3, 1), ("🙂x", 2, 2)])
  func caretAlignsWithWideAndCombiningCharacters(_ line: String, _ column: Int, _ cells: Int) {
    let finding = Finding(
      id: "x", "m", at: SourcePosition(file: "f", line: 1, column: column), sourceLine: line)
    let lines = FindingText(usesColor: false).lines(finding)
    #expect(lines[2].content == "    | " + String(repeating: " ", count: cells) + "^")
  }

  @Test func validationErrorsAndWarningsAreUnchangedAfterEncodingAndDecodingAsJSON() throws {
    let data = try JSONEncoder().encode([finding])
    #expect(try JSONDecoder().decode([Finding].self, from: data) == [finding])
  }
}
