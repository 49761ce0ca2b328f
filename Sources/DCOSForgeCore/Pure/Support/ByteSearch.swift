// Parsers search bytes, which is faster than searching characters. The searches are in this module
// because a debug build optimizes it.

extension String {
  /// Returns at most `limit` lines, including the empty ones. Only a line feed ends a line.
  package func lines(upTo limit: Int) -> [Substring] {
    utf8.split(separator: UInt8(ascii: "\n"), maxSplits: limit, omittingEmptySubsequences: false)
      .prefix(limit).map(Substring.init)
  }
}

extension Substring {
  /// Returns the text before and after the first `separator`, which must be ASCII.
  package func cut(at separator: Unicode.Scalar) -> (before: Substring, after: Substring)? {
    utf8.firstIndex(of: UInt8(ascii: separator)).map {
      (Substring(utf8[..<$0]), Substring(utf8[utf8.index(after: $0)...]))
    }
  }
}

extension StringProtocol {
  /// Returns whether the text has only ASCII letters, digits and the ASCII characters `others`.
  package func isAlphanumeric(or others: String = "") -> Bool {
    Substring(self).utf8.allSatisfy { byte in
      switch Unicode.Scalar(byte) {
      case "A"..."Z", "a"..."z", "0"..."9": true
      default: others.utf8.contains(byte)
      }
    }
  }
}

extension [UInt8] {
  /// Returns whether the bytes of `part` occur in a row.
  package func holds(_ part: [UInt8]) -> Bool {
    indices.contains { self[$0] == part.first && self[$0...].starts(with: part) }
  }
}
