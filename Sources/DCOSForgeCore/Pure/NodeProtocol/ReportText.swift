import ForgeSupport
import FoundationEssentials

/// Helpers for parsing and shortening the output of command-line tools.
package enum ReportText {
  /// The maximum number of lines to parse. Logs, the longest outputs, stay below it: `journalctl`
  /// uses at least 400 bytes per line of its 4 MiB, and only 20,000 lines are requested from a
  /// container.
  package static let lineLimit = 50_000
  /// The number of bytes at the end of a text that are searched for its last lines.
  static let tailLimit = 64 << 10

  package static func lines(_ text: String) -> [Substring] {
    Array(text.split(maxSplits: lineLimit, whereSeparator: \.isNewline).prefix(lineLimit))
  }

  static func end(of text: String) -> String {
    String(decoding: text.utf8.suffix(tailLimit), as: UTF8.self)
  }

  package static func tail(_ text: String, lines limit: Int = 6) -> String {
    lines(end(of: text).cleaned)
      .filter { line in line.contains { !$0.isWhitespace } }
      .suffix(limit)
      .map { $0.shortened(to: 300) }
      .joined(separator: "\n")
  }

  /// Returns the last line that has text, without escape sequences; a carriage return ends a line.
  package static func lastLine(of output: [UInt8]) -> String? {
    String(decoding: output, as: UTF8.self).split(whereSeparator: \.isNewline).reversed().lazy
      .map { String($0).cleaned }.first { !$0.isEmpty }
  }

  static func oneLine(_ text: String) -> String {
    lines(tail(text, lines: 3)).joined(separator: "; ")
  }

  package static func decode<Value: Decodable>(
    _ type: Value.Type, from text: String, valueLimit: Int? = nil
  ) -> Value? {
    try? ForeignJSON.decode(
      type, from: Data(text.utf8), valueLimit: valueLimit ?? ForeignJSON.valueLimit)
  }

  /// Decodes a JSON document of at most 64 MB.
  static func decodeLarge<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]?) -> Value? {
    try? ForeignJSON.decode(type, from: Data(bytes ?? []), valueLimit: ForeignJSON.largeValueLimit)
  }
}
