import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeSupport

@Suite struct YAMLWriterTests {
  private static let here = SourcePosition(file: "", line: 1, column: 1)

  private static func scalar(_ text: String, _ style: YAMLNode.Style = .plain) -> YAMLNode {
    YAMLNode(.scalar(text, style), position: here)
  }

  /// A YAML node without its source position and quoting style.
  private indirect enum SemanticValue: Hashable {
    case plain(String)
    case string(String)
    case sequence([SemanticValue])
    case mapping([[SemanticValue]])

    init(_ node: YAMLNode) {
      switch node.content {
      case .scalar(let text, .plain): self = .plain(text)
      case .scalar(let text, _): self = .string(text)
      case .sequence(let items): self = .sequence(items.map(SemanticValue.init))
      case .mapping(let pairs):
        self = .mapping(pairs.map { [SemanticValue($0.key), SemanticValue($0.value)] })
      }
    }
  }

  private static func readBack(_ text: String) throws -> SemanticValue {
    let reading = YAMLReader().read(Array(text.utf8), file: "written")
    #expect(reading.fault == nil, "\(text)")
    return SemanticValue(try #require(reading.documents.first))
  }

  @Test func writtenDocumentParsesBackToTheSameValues() throws {
    let source = """
      bootstrap_url: http://10.1.1.8:8080
      oauth_enabled: 'false'
      n: 0o17
      empty: ''
      list: [1, "1", ~, 2001-01-01, "a: b # c"]
      nested: {a: {b: [[], {}]}}
      block: |
        two
         lines
      """
    let node = try #require(
      YAMLReader().read(Array(source.utf8), file: "source").documents.first)
    let text = try #require(YAMLWriter.text(of: node))
    #expect(try Self.readBack(text) == SemanticValue(node))
    #expect(text.hasPrefix("bootstrap_url: http://10.1.1.8:8080\noauth_enabled: 'false'\n"))
  }

  @Test func stringsWithYAMLSyntaxCharactersRoundTripInEveryQuotingStyle() throws {
    let pieces = [
      "", " ", "\n", "\t", "'", "\"", "#", ": ", "- ", "%", "@", "`", "|", ">", "!", "&a", "*a",
      "~",
      "null", "yes", "1_000", "0x1f", "1:30", "---", "...", "\\", "é", "\u{7}", "\u{2028}", "🐳",
    ]
    var generator = SeededGenerator(seed: 11, stream: "yaml")
    for _ in 0..<400 {
      let text = (0..<(1 + generator.index(below: 4)))
        .map { _ in pieces[generator.index(below: pieces.count)] }.joined()
      for style in [YAMLNode.Style.singleQuoted, .doubleQuoted, .literal, .folded] {
        let node = YAMLNode(
          .mapping([YAMLPair(key: Self.scalar("key"), value: Self.scalar(text, style))]),
          position: Self.here)
        let written = try #require(YAMLWriter.text(of: node))
        #expect(
          try Self.readBack(written) == SemanticValue(node), "\(text.debugDescription) \(written)")
      }
    }
  }

  @Test func writerReturnsNilForNodeWithEmptyTag() {
    let tagged = YAMLNode(.scalar("x", .plain), tag: "", position: Self.here)
    #expect(YAMLWriter.text(of: tagged) == nil)
  }
}
