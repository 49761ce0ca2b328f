internal import FoundationEssentials

/// A line of an `authorized_keys` file: options, type, key and comment (sshd(8)).
package struct AuthorizedKey: Hashable, Sendable {
  package let line: String
  /// The key in Base64, which identifies it whatever its options and comment are.
  package let blob: String
  package let type: String
  /// Nil if what precedes the type is not one field, so that sshd skips the line.
  package let options: String?
  /// All that follows the key, with its blanks.
  package let comment: String

  /// Nil for a comment line, and for a line without a key.
  package init?(_ line: String) {
    let first = Self.field(of: line.drop(while: \.isWhitespace), endedBy: " \t")
    let fields = [first] + line[first.endIndex...].split(whereSeparator: \.isWhitespace)
    let strict = Self.indexOfKey(in: fields)
    // A key behind an unclosed quote must still be found to be revoked.
    let words = strict == nil ? line.split(whereSeparator: \.isWhitespace) : fields
    guard let index = strict ?? Self.indexOfKey(in: words), !first.hasPrefix("#") else {
      return nil
    }
    self.line = line
    blob = String(words[index])
    type = String(words[index - 1])
    options = strict == 1 ? "" : strict == 2 ? String(first) : nil
    comment = String(line[words[index].endIndex...])
  }

  /// Every key begins with the length of its type, in four bytes.
  private static func indexOfKey(in words: [Substring]) -> Int? {
    words.indices.dropFirst().first { index in
      words[index].hasPrefix("AAAA")
        && ["ssh-", "ecdsa-", "sk-"].contains { words[index - 1].hasPrefix($0) }
    }
  }

  /// The text up to the first separator outside double quotes; a backslash escapes only a quote.
  package static func field(of text: Substring, endedBy separators: String) -> Substring {
    var isQuoted = false
    var isEscaped = false
    return text.prefix { character in
      if character == "\"", !isEscaped { isQuoted.toggle() }
      isEscaped = character == "\\"
      return isQuoted || !separators.contains(character)
    }
  }

  /// The fingerprint and the comment, as `ssh-keygen -l` prints them; safe in XML.
  package var label: String {
    let words = comment.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    let name = words.unicodeScalars.prefix(80).filter {
      ![.control, .format, .unassigned].contains($0.properties.generalCategory)
    }
    return HostKey.fingerprint(ofBlob: Array(Data(base64Encoded: blob) ?? Data()))
      + (name.isEmpty ? "" : " " + String(String.UnicodeScalarView(name)))
  }
}
