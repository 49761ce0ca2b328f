import Foundation
import Testing

@testable import ForgeEvents
@testable import ForgeRedaction
@testable import ForgeTestBasics

/// Tests against the samples in `Goldens/redaction.txt`, where input lines start with `- `,
/// expected lines start with `+ `, and an empty line separates two samples.
@Suite(.limited(.cpu)) struct RedactionSampleTests {
  private static let path = ProjectTree.tests + "/Goldens/redaction.txt"

  @Test func everySampleIsRedactedAsInTheGoldenFile() throws {
    let kept = try String(contentsOfFile: Self.path, encoding: .utf8)
    let samples = kept.split(separator: "\n\n").map { sample in
      let lines = sample.split(separator: "\n")
      return (input: text(lines, "- "), shown: text(lines, "+ "))
    }
    #expect(samples.count > 260)
    for sample in samples { #expect(Redaction().text(sample.input) == sample.shown) }
  }

  private func text(_ lines: [Substring], _ sign: String) -> String {
    lines.filter { $0.hasPrefix(sign) }.map { $0.dropFirst(sign.count) }.joined(separator: "\n")
  }

  @Test func secretsAreRedactedWithCRLFAndBareCRLineEndings() {
    #expect(
      Redaction().text("password: |\r\n  a\r\n\r\ntoken: b\r\nx\r\n")
        == "password: |\r\n  [redacted]\r\n\r\ntoken: [redacted]\r\nx\r\n")
    #expect(
      Redaction().text("a token=b\rc password=d\re")
        == "a token=[redacted]\rc password=[redacted]\re")
  }

  @Test(arguments: [
    ("headers: map[Authorization:[Basic aHVudGVyMg", "headers: map[Authorization:[[redacted]"),
    (#"{"token":"hun"#, #"{"token":"[redacted]"#), ("x password=hun", "x password=[redacted]"),
  ]) func truncatedSecretIsRedactedToTheEndOfTheText(_ text: String, _ shown: String) {
    #expect(Redaction().text(text) == shown)
  }
}
