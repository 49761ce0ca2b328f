internal import FoundationEssentials

/// A line of an `authorized_keys` file: options, type, key and comment (sshd(8)).
package struct AuthorizedKey: Hashable, Sendable {
  package let line: String
  /// The key in Base64, which identifies it whatever its options and comment are.
  package let blob: String
  private let comment: String

  /// Nil for a comment line, and for a line without a key.
  package init?(_ line: String) {
    let words = line.split(whereSeparator: \.isWhitespace)
    // Every key begins with the length of its type, in four bytes.
    let index = words.indices.dropFirst().first { index in
      words[index].hasPrefix("AAAA")
        && ["ssh-", "ecdsa-", "sk-"].contains { words[index - 1].hasPrefix($0) }
    }
    guard let index, !words[0].hasPrefix("#") else { return nil }
    self.line = line
    blob = String(words[index])
    comment = words[(index + 1)...].joined(separator: " ")
  }

  /// The fingerprint and the comment, as `ssh-keygen -l` prints them; safe in XML.
  package var label: String {
    let name = comment.unicodeScalars.prefix(80).filter {
      ![.control, .format, .unassigned].contains($0.properties.generalCategory)
    }
    return HostKey.fingerprint(ofBlob: Array(Data(base64Encoded: blob) ?? Data()))
      + (name.isEmpty ? "" : " " + String(String.UnicodeScalarView(name)))
  }
}
