import ForgeModel
import ForgeSupport
import FoundationEssentials

/// Reading what tools print.
package enum ReportText {
  /// The most lines of one output that are parsed.
  ///
  /// Journals are the longest: `journalctl` takes 400 bytes or more for a line, so 4 MiB hold
  /// fewer, and of a container 20,000 are asked for.
  package static let lineLimit = 50_000
  /// How much of the end of a text is searched for its last lines, in bytes.
  static let tailLimit = 64 << 10

  /// The lines that are not empty, up to ``lineLimit``.
  package static func lines(_ text: String) -> [Substring] {
    Array(text.split(maxSplits: lineLimit, whereSeparator: \.isNewline).prefix(lineLimit))
  }

  /// The end of a text, up to ``tailLimit``.
  static func end(of text: String) -> String {
    String(decoding: text.utf8.suffix(tailLimit), as: UTF8.self)
  }

  /// The text without terminal escape sequences (colours, cursor movements) and carriage returns.
  package static func plain(_ text: String) -> String {
    var plain = String.UnicodeScalarView()
    var scalars = text.unicodeScalars.makeIterator()
    while let scalar = scalars.next() {
      switch scalar {
      case "\r": continue
      case "\u{1B}":
        // ESC [ parameters final; any other sequence is ESC and one more character.
        guard scalars.next() == "[" else { continue }
        while let next = scalars.next(), !("@"..."~").contains(next) {}
      default: plain.append(scalar)
      }
    }
    return String(plain)
  }

  /// The last lines that hold something, each cut to a readable length.
  package static func tail(_ text: String, lines limit: Int = 6) -> String {
    lines(plain(end(of: text)))
      .filter { line in line.contains { !$0.isWhitespace } }
      .suffix(limit)
      .map { $0.shortened(to: 300) }
      .joined(separator: "\n")
  }

  /// The last lines of an error, joined for a table or a list.
  static func oneLine(_ text: String) -> String {
    lines(tail(text, lines: 3)).joined(separator: "; ")
  }

  /// A value from JSON; nil when the text is no such JSON.
  package static func decode<Value: Decodable>(
    _ type: Value.Type, from text: String, valueLimit: Int? = nil
  ) -> Value? {
    try? ForeignJSON.decode(
      type, from: Data(text.utf8), valueLimit: valueLimit ?? ForeignJSON.valueLimit)
  }

  /// Reads a JSON document of at most 64 MB; nil when it is no such value.
  static func decodeLarge<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]?) -> Value? {
    try? ForeignJSON.decode(type, from: Data(bytes ?? []), valueLimit: ForeignJSON.largeValueLimit)
  }

  /// The text without white space at its ends.
  package static func trimmed(_ text: some StringProtocol) -> String {
    guard let first = text.firstIndex(where: { !$0.isWhitespace }),
      let last = text.lastIndex(where: { !$0.isWhitespace })
    else { return "" }
    return String(text[first...last])
  }
}
