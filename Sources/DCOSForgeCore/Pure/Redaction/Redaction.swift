/// A filter that removes secrets from the log lines and diagnostic files that leave a cluster.
///
/// It recognizes values with a secret's name, HTTP headers, passwords in URLs, well-known token
/// formats, private keys, and the cluster's own private keys in base64 and hexadecimal. It relies
/// on patterns, so a password in the middle of a sentence is not removed. The input is untrusted,
/// so the running time is linear in its length.
package struct Redaction: Sendable {
  package static let placeholder = "[redacted]"
  package static let keyPlaceholder = "[redacted private key]"

  private let known: KnownSecrets

  /// Creates a redaction that also removes the `known` secrets, given in base64 or hexadecimal.
  package init(known: [String] = []) { self.known = KnownSecrets(known) }

  package func text(_ text: String) -> String {
    var stream = Stream(self)
    return stream.texts([text])[0]
  }

  /// Redacts a configuration file. There, the user name and the query of a download's URL are
  /// hidden too, because either may be a token.
  package func settings(_ text: String) -> String {
    self.text(text)
      .replacing(/((?:https?|ftp|socks5):\/\/)[^\/\s]+@/) { "\($0.1)\(Self.placeholder)@" }
      .replacing(/(https?:\/\/[^\s?]+\?)[^\s'"]+/) { "\($0.1)\(Self.placeholder)" }
  }
}

/// An estimate of whether the last word of a line is base64 data from a private key.
private struct KeyLine {
  /// The range of the last word and any quotes or punctuation after it.
  let word: Range<Int>
  /// Whether the word could continue a private key that started on an earlier line.
  let isLikely: Bool
  /// Whether the word is almost certainly key data, even without a PEM header before it.
  let isCertain: Bool

  private static let before = ByteSet(" \t\"',:=")
  private static let behind = ByteSet(" \t\"',;=")
  /// The base64 characters, and the backslash of a line break that is escaped as `\n`.
  private static let base64 = ByteSet(ByteSet.letters + ByteSet.digits + "+/\\")
  /// The minimum length of key data after other text. Full PEM lines have 64, 70 or 76 characters.
  private static let minimumLength = 60
  private static let minimumLengthAlone = 20
  /// The prefixes of SSH public keys, which are not secret.
  private static let publicKeys = ["AAAAB3", "AAAAC3", "AAAAE2"].map { Array($0.utf8) }

  init(_ bytes: [UInt8], _ line: Range<Int>) {
    var end = line.upperBound
    while end > line.lowerBound, Self.behind.contains(bytes[end - 1]) { end -= 1 }
    var start = end
    while start > line.lowerBound, Self.base64.contains(bytes[start - 1]) { start -= 1 }
    word = start..<line.upperBound
    let text = bytes[start..<end]
    let isAlone = bytes[line.lowerBound..<start].allSatisfy(Self.before.contains)
    let isWord =
      isAlone || text.first == UInt8(ascii: "\\") || Self.before.contains(bytes[start - 1])
    guard isWord, !text.isEmpty else {
      isLikely = isAlone
      isCertain = false
      return
    }
    // Requiring both uppercase and lowercase letters excludes hexadecimal numbers.
    let isMixed = text.looksLikeBase64 && text.contains(where: \.isUppercaseLetter)
    isLikely = isAlone || isMixed
    isCertain =
      isMixed && text.count >= (isAlone ? Self.minimumLengthAlone : Self.minimumLength)
      && !Self.publicKeys.contains { text.starts(with: $0) }
  }
}

extension OpenSecret {
  fileprivate var isCertificate: Bool {
    if case .key(isPrivate: false) = self { true } else { false }
  }

  fileprivate var valueLines: Int {
    if case .value(let lines) = self { lines } else { 0 }
  }

  /// Returns the part of `line` that continues the secret, if any, and the next line's state.
  fileprivate func part(
    of line: Range<Int>, in bytes: [UInt8], _ key: KeyLine
  ) -> (range: Range<Int>, open: OpenSecret?)? {
    let indent = bytes[line].prefix(while: SecretScanner.blanks.contains).count
    let text = (line.lowerBound + indent)..<line.upperBound
    switch self {
    case .key(let isPrivate): return isPrivate && key.isLikely ? (key.word, self) : nil
    case .block(let outer):
      // The items of a YAML list may have the same indentation as their key.
      let isItem = indent == outer && bytes[text].starts(with: "- ".utf8)
      return indent > outer || isItem || text.isEmpty ? (text, self) : nil
    case .text(let quote, let lines):
      let isEnd = text.contains { bytes[$0..<text.upperBound].starts(with: [quote, quote, quote]) }
      return (text, isEnd || lines == 1 ? nil : .text(quote: quote, lines: lines - 1))
    case .line: return (text, text.isEmpty ? self : nil)
    case .value: return nil
    }
  }
}

extension Redaction {
  /// A redaction that keeps state between texts, because a secret may span several lines, and the
  /// lines of several programs may be interleaved.
  package struct Stream: Sendable {
    private let redaction: Redaction
    /// The unfinished multiline secret of each log source (host, program and process ID).
    private var open: [String: OpenSecret] = [:]
    /// The log source of the previous line, to which a line without a prefix is attributed.
    private var source = ""

    package var hasNoOpenSecret: Bool { open.isEmpty }

    package init(_ redaction: Redaction) { self.redaction = redaction }

    /// Redacts the next texts, such as log messages, and preserves their line breaks.
    package mutating func texts(_ texts: [String]) -> [String] {
      var page = RedactedPage()
      page.bytes.reserveCapacity(texts.reduce(0) { $0 + $1.utf8.count })
      let ends = texts.map { text in
        let bytes = Array(text.utf8)
        var start = 0
        for end in bytes.indices where bytes[end] == 0x0A || bytes[end] == 0x0D {
          if start < end { take(start..<end, of: bytes, into: &page) }
          page.bytes.append(bytes[end])
          start = end + 1
        }
        if start < bytes.count { take(start..<bytes.count, of: bytes, into: &page) }
        return page.bytes.count
      }
      return page.texts(endingAt: ends)
    }

    private mutating func take(
      _ line: Range<Int>, of bytes: [UInt8], into page: inout RedactedPage
    ) {
      let first = page.bytes.count
      let head = LogPrefix(bytes, line)
      if head.end > line.lowerBound { source = String(decoding: bytes[head.source], as: UTF8.self) }
      let message = head.end..<line.upperBound
      let key = KeyLine(bytes, message)
      let before = open.isEmpty ? nil : open.removeValue(forKey: source)
      let isCertificate = before?.isCertificate == true
      let hidden =
        before?.part(of: message, in: bytes, key)
        ?? (key.isCertain && !isCertificate ? (key.word, .key(isPrivate: true)) : nil)
      let scanner = SecretScanner(
        bytes, message.lowerBound..<(hidden?.range.lowerBound ?? message.upperBound),
        valueLines: before?.valueLines ?? 0)
      page.bytes += bytes[line.lowerBound..<head.end]
      redaction.append(scanner, to: &page.bytes)
      if let hidden, !hidden.range.isEmpty { page.bytes += Redaction.placeholder.utf8 }
      let next = hidden == nil ? scanner.open : hidden?.open
      if let next = next ?? (isCertificate && key.isLikely ? before : nil) { open[source] = next }
      page.note(
        first..<page.bytes.count, of: source, isLikely: hidden == nil && key.isLikely,
        endsKey: scanner.endsKey)
    }
  }

  private func append(_ scanner: SecretScanner, to shown: inout [UInt8]) {
    var next = scanner.start
    for secret in scanner.secrets {
      known.append(next..<secret.range.lowerBound, of: scanner.bytes, to: &shown)
      shown += secret.placeholder.utf8
      next = secret.range.upperBound
    }
    known.append(next..<scanner.end, of: scanner.bytes, to: &shown)
  }
}

/// Redacted output in which key lines without a PEM header are hidden once the `END` line appears.
private struct RedactedPage {
  var bytes: [UInt8] = []
  /// The ranges of each log source's latest consecutive lines that look like key data.
  private var likely: [String: [Range<Int>]] = [:]
  private var hidden: [Range<Int>] = []

  mutating func note(_ line: Range<Int>, of source: String, isLikely: Bool, endsKey: Bool) {
    if isLikely, !endsKey {
      likely[source, default: []].append(line)
    } else if !likely.isEmpty, let lines = likely.removeValue(forKey: source), endsKey {
      hidden += lines.map { KeyLine(bytes, $0).word }.filter { !$0.isEmpty }
    }
  }

  func texts(endingAt ends: [Int]) -> [String] {
    var hidden = hidden.sorted { $0.lowerBound < $1.lowerBound }[...]
    return zip([0] + ends, ends).map { start, end in
      guard let first = hidden.first, first.upperBound <= end else {
        return String(decoding: bytes[start..<end], as: UTF8.self)
      }
      var text: [UInt8] = []
      var next = start
      while let word = hidden.first, word.upperBound <= end {
        text += bytes[next..<word.lowerBound] + Redaction.placeholder.utf8
        next = word.upperBound
        hidden.removeFirst()
      }
      return String(decoding: text + bytes[next..<end], as: UTF8.self)
    }
  }
}
