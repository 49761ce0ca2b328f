internal import FoundationEssentials

/// A line of an `authorized_keys` file, with options, type, key and comment (see sshd(8)).
package struct AuthorizedKey: Hashable, Sendable {
  package let line: String
  /// The Base64 text that identifies the key regardless of its options and comment.
  package let blob: String
  package let type: String
  /// The options, or nil if they are not a single field, which makes sshd skip the line.
  package let options: String?
  /// Everything after the key, including whitespace.
  package let comment: String

  package init?(_ line: String) {
    let first = Self.field(of: line.drop(while: \.isWhitespace), endedBy: " \t")
    let fields = [first] + line[first.endIndex...].split(whereSeparator: \.isWhitespace)
    let strict = Self.indexOfKey(in: fields)
    // A key that follows an unclosed quote must still be found, so that it can be revoked.
    let words = strict == nil ? line.split(whereSeparator: \.isWhitespace) : fields
    guard let index = strict ?? Self.indexOfKey(in: words), !first.hasPrefix("#") else {
      return nil
    }
    self.line = line
    blob = String(words[index])
    type = String(words[index - 1])
    switch strict {
    case 1?: options = ""
    case 2?: options = String(first)
    default: options = nil
    }
    comment = String(line[words[index].endIndex...])
  }

  /// Finds the key by its prefix `AAAA`, the leading zeros of the key type's four-byte length.
  private static func indexOfKey(in words: [Substring]) -> Int? {
    words.indices.dropFirst().first { index in
      words[index].hasPrefix("AAAA")
        && ["ssh-", "ecdsa-", "sk-"].contains { words[index - 1].hasPrefix($0) }
    }
  }

  /// Returns the text up to the first unquoted separator. A backslash escapes only a quote.
  package static func field(of text: Substring, endedBy separators: String) -> Substring {
    var isQuoted = false
    var isEscaped = false
    return text.prefix { character in
      if character == "\"", !isEscaped { isQuoted.toggle() }
      isEscaped = character == "\\"
      return isQuoted || !separators.contains(character)
    }
  }

  /// The fingerprint and the comment, as `ssh-keygen -l` prints them, and safe to store in XML.
  package var label: String {
    let words = comment.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    let name = words.unicodeScalars.prefix(80).filter {
      ![.control, .format, .unassigned].contains($0.properties.generalCategory)
    }
    return HostKey.fingerprint(ofBlob: Array(Data(base64Encoded: blob) ?? Data()))
      + (name.isEmpty ? "" : " " + String(String.UnicodeScalarView(name)))
  }
}
