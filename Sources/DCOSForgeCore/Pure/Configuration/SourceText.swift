package import ForgeModel
import ForgeRedaction
import ForgeSupport

/// The lines of an input file, for messages that quote a line and point to a column.
package struct SourceText: Hashable, Sendable {
  static let maximumQuotedLineBytes = 500
  /// The most lines of one value that are searched for secrets and invisible characters.
  private static let lookahead = 200

  /// The text split at YAML's line breaks, with U+FFFD for invalid UTF-8.
  package let lines: [Substring]

  package init(_ bytes: [UInt8]) {
    var text = String(decoding: bytes, as: UTF8.self)[...]
    if text.unicodeScalars.first == "\u{FEFF}" { text.unicodeScalars.removeFirst() }
    self.lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
  }

  package func line(at position: SourcePosition) -> String? {
    guard lines.indices.contains(position.line - 1) else { return nil }
    let line = lines[position.line - 1]
    return line.utf8.count <= Self.maximumQuotedLineBytes && !line.utf8.contains(0)
      ? String(line) : nil
  }

  /// Attaches the source line to each finding, and redacts the file's secrets from both.
  package func quote(in findings: [Finding]) -> [Finding] {
    let secrets = secrets(for: findings.compactMap(\.position))
    return findings.map { finding in
      var quoted = finding
      quoted.message = secrets.removed(from: finding.message, at: finding.position)
      quoted.hint = secrets.removed(from: finding.hint, at: finding.position)
      if let position = finding.position, line(at: position) != nil {
        quoted.sourceLine = secrets.lines[position.line - 1]
      }
      return quoted
    }
  }

  package func secrets(for positions: [SourcePosition]) -> SourceSecrets {
    let count = positions.map(\.line).max().map { $0 + Self.lookahead } ?? 0
    return SourceSecrets(lines.prefix(count).map(String.init))
  }

  /// Returns a hint about the first invisible character on the line, outside comments. `orBefore`
  /// also searches the previous line, and earlier lines for lookalikes of a space. A lookalike
  /// turns a key into plain text, and the YAML parser reports an error only where that text ends.
  package func hiddenCharacter(near position: SourcePosition, orBefore: Bool) -> String? {
    for distance in 0...(orBefore ? Self.lookahead : 0) {
      let number = position.line - distance
      guard lines.indices.contains(number - 1) else { continue }
      if distance < 2, lines[number - 1].hasPrefix("```") {
        return "line \(number) is a Markdown fence: remove it"
      }
      let text = lines[number - 1].unicodeScalars.prefix(Self.maximumQuotedLineBytes).prefix {
        $0 != "#"
      }
      for (column, scalar) in zip(1..., text) where distance < 2 || scalar.isInvisibleOrSpace {
        guard let name = SavedText.name(of: scalar) else { continue }
        let fix = scalar == "\t" ? "use spaces" : "remove it, or retype it in ASCII"
        return "line \(number) has \(name) in column \(column): \(fix)"
      }
    }
    return nil
  }
}

/// The secrets that ``Redaction`` finds in a file, for removal from messages that quote it.
package struct SourceSecrets {
  let lines: [String]
  private var secrets: [(text: Substring, line: Int)] = []

  /// The length below which a secret is redacted only from findings about its own line.
  private static let minimumSecretLength = 4
  /// The most secrets for which a message is searched.
  private static let limit = 500

  fileprivate init(_ written: [String]) {
    var stream = Redaction.Stream(Redaction())
    lines = stream.texts(written).map(\.withoutURLPassword)
    for (index, shown) in lines.enumerated() where shown != written[index] {
      let parts = Self.differences(written[index], shown).map { (text: $0, line: index + 1) }
      secrets += parts.prefix(max(0, Self.limit - secrets.count))
    }
  }

  /// Returns the parts of `written` that `shown` replaces with a placeholder.
  private static func differences(_ written: String, _ shown: String) -> [Substring] {
    let kept = shown.replacing(Redaction.keyPlaceholder, with: Redaction.placeholder)
      .split(separator: Redaction.placeholder, omittingEmptySubsequences: false)
    var rest = written.dropFirst(kept[0].count)
    return kept.dropFirst().enumerated().flatMap { index, next in
      let isLast = index == kept.count - 2
      let secret =
        isLast
        ? rest.dropLast(next.count)
        : rest[..<(rest.firstRange(of: next)?.lowerBound ?? rest.endIndex)]
      rest = rest.dropFirst(secret.count + next.count)
      // Split at quotes and backslashes, because a message shows the value without YAML's quoting.
      return secret.split { "\"'\\".contains($0) }
    }.filter { $0.contains { $0.isLetter || $0.isNumber } }
  }

  /// Returns the message with all secrets redacted, even one that an excerpt has truncated.
  package func removed(from message: String, at position: SourcePosition?) -> String {
    var message = message
    for (secret, line) in secrets
    where secret.count >= Self.minimumSecretLength || line == position?.line {
      var start = message.startIndex
      while let head = message[start...].firstRange(of: secret.prefix(Self.minimumSecretLength)) {
        let length = zip(message[head.lowerBound...], secret).prefix { $0 == $1 }.count
        let end = message.index(head.lowerBound, offsetBy: length)
        let neighbours = [message[..<head.lowerBound].last, message[end...].first]
        let isWord = !neighbours.contains {
          $0.map { $0.isLetter || $0.isNumber || $0 == "_" } == true
        }
        guard isWord, length == secret.count || neighbours[1] == "…" else {
          start = head.upperBound
          continue
        }
        let before = message[..<head.lowerBound] + Redaction.placeholder
        message = String(before + message[end...])
        start = message.utf8.index(message.startIndex, offsetBy: before.utf8.count)
      }
    }
    return message
  }
}

extension String {
  /// The text without the password of a malformed URL, which ``Redaction`` does not recognize.
  var withoutURLPassword: String {
    guard utf8.count <= SourceText.maximumQuotedLineBytes, contains("@") else { return self }
    return replacing(/(:\/\/[^:\s]+:|(?:^|url: *["']?)[^:\/\s]+:(?!\/\/| )).+@/) {
      "\($0.1)\(Redaction.placeholder)@"
    }
  }
}
