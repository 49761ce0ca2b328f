package import ForgeModel
import ForgeRedaction
import ForgeSupport

/// The text of an input and its lines, for carets.
package struct SourceText: Hashable, Sendable {
  /// The longest line that a finding quotes, in characters.
  static let maximumQuotedLine = 500
  /// How many lines a value may span: the reach of searches for secrets and hidden characters.
  private static let lookahead = 200

  /// The lines, split where YAML splits them; bytes that are no UTF-8 are replaced.
  package let lines: [Substring]

  package init(_ bytes: [UInt8]) {
    var text = String(decoding: bytes, as: UTF8.self)[...]
    if text.unicodeScalars.first == "\u{FEFF}" { text.unicodeScalars.removeFirst() }
    self.lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
  }

  /// The line at a position; nil past the end, and for one that is too long or not text.
  package func line(at position: SourcePosition) -> String? {
    guard lines.indices.contains(position.line - 1) else { return nil }
    let line = lines[position.line - 1]
    return line.utf8.count <= Self.maximumQuotedLine && !line.utf8.contains(0) ? String(line) : nil
  }

  /// Gives each finding the line it points to, and takes the file's secrets out of both.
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

  /// The secrets that findings at these positions could quote.
  package func secrets(for positions: [SourcePosition]) -> SourceSecrets {
    let count = positions.map(\.line).max().map { $0 + Self.lookahead } ?? 0
    return SourceSecrets(lines.prefix(count).map(String.init))
  }

  /// A hint about the first character that cannot be seen on the line of an error, comments aside.
  ///
  /// With `orBefore` also on the line before, and blanks further up: they turn a key into text, and
  /// a parser notices that only where the text ends.
  package func hiddenCharacter(near position: SourcePosition, orBefore: Bool) -> String? {
    for distance in 0...(orBefore ? Self.lookahead : 0) {
      let number = position.line - distance
      guard lines.indices.contains(number - 1) else { continue }
      if distance < 2, lines[number - 1].hasPrefix("```") {
        return "line \(number) is a Markdown fence: remove it"
      }
      let text = lines[number - 1].unicodeScalars.prefix(Self.maximumQuotedLine).prefix {
        $0 != "#"
      }
      for (column, scalar) in zip(1..., text) where distance < 2 || scalar.isBlankLike {
        guard let name = SavedText.name(of: scalar) else { continue }
        let fix = scalar == "\t" ? "use spaces" : "remove it, or retype it in ASCII"
        return "line \(number) has \(name) in column \(column): \(fix)"
      }
    }
    return nil
  }
}

/// What ``Redaction`` hides in the lines of a file, for the messages that quote parts of them.
package struct SourceSecrets {
  /// The lines without their secrets.
  let lines: [String]
  /// The secrets with the numbers of their lines.
  private var secrets: [(text: Substring, line: Int)] = []

  /// A shorter secret is looked for only in findings on its own line.
  private static let shortest = 4
  /// The most that are looked for in a message.
  private static let limit = 500

  fileprivate init(_ written: [String]) {
    var stream = Redaction.Stream(Redaction())
    lines = stream.texts(written).map(\.withoutURLPassword)
    for (index, shown) in lines.enumerated() where shown != written[index] {
      let parts = Self.differences(written[index], shown).map { (text: $0, line: index + 1) }
      secrets += parts.prefix(max(0, Self.limit - secrets.count))
    }
  }

  /// The parts of a line that stand where the redacted one has a mark.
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
      // A message shows the value without YAML's quotes and escapes.
      return secret.split { "\"'\\".contains($0) }
    }.filter { $0.contains { $0.isLetter || $0.isNumber } }
  }

  /// A message without them, also where an excerpt cuts one off.
  package func removed(from message: String, at position: SourcePosition?) -> String {
    var message = message
    for (secret, line) in secrets where secret.count >= Self.shortest || line == position?.line {
      var start = message.startIndex
      while let head = message[start...].firstRange(of: secret.prefix(Self.shortest)) {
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
  /// The text without the password of a URL that is malformed, which ``Redaction`` takes for none.
  var withoutURLPassword: String {
    guard utf8.count <= SourceText.maximumQuotedLine, contains("@") else { return self }
    return replacing(/(:\/\/[^:\s]+:|(?:^|url: *["']?)[^:\/\s]+:(?!\/\/| )).+@/) {
      "\($0.1)\(Redaction.placeholder)@"
    }
  }
}
