/// A redaction removes secrets from the log lines and diagnostic files that leave a cluster.
///
/// It recognizes values with a secret's name, HTTP headers, passwords in URLs, well-known token
/// formats, private keys, and the cluster's own private keys in base64 and hexadecimal. It relies
/// on patterns, so a password in the middle of a sentence is not removed. The input is untrusted,
/// so the running time is linear in its length.
package struct Redaction: Sendable {
  /// This text replaces each secret.
  package static let placeholder = "[redacted]"
  /// This text replaces each private key.
  package static let keyPlaceholder = "[redacted private key]"

  private let known: KnownSecrets

  /// Creates a redaction that also removes the `known` secrets, which must be in base64 or
  /// hexadecimal.
  package init(known: [String] = []) { self.known = KnownSecrets(known) }

  /// Returns the text with its secrets redacted and its line breaks preserved.
  package func text(_ text: String) -> String {
    var stream = Stream(self)
    return stream.texts([text])[0]
  }
}

/// This judges whether the last word of a line is base64 data from a private key.
private struct KeyLine {
  /// This range covers the line's last word and any quotes or punctuation after it. It is empty for
  /// an empty line.
  let word: Range<Int>
  /// This is true if the line's last word could be base64 data of a private key that started on an
  /// earlier line.
  let isLikely: Bool
  /// This is true if the line's last word is almost certainly base64 data of a private key, even
  /// without a PEM header before it.
  let isCertain: Bool

  private static let before = ByteSet(" \t\"',:=")
  private static let behind = ByteSet(" \t\"',;=")
  /// The backslash is included, because a key's line breaks may be escaped as `\n`.
  private static let base64 = ByteSet(ByteSet.letters + ByteSet.digits + "+/\\")
  /// A word after other text must be this long to count as key data. PEM lines have 64, 70 or 76
  /// characters, except for the last one.
  private static let minimumLength = 60
  private static let minimumLengthAlone = 20
  /// SSH public keys start with one of these prefixes, and are not secret.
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

  /// Returns the part of `line` that continues this secret, and the state for the line after it.
  /// Returns nil if the line does not continue the secret.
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
  /// A stream redacts a sequence of texts, and keeps state between them. A secret may span several
  /// lines, and the lines of several programs may be interleaved.
  package struct Stream: Sendable {
    private let redaction: Redaction
    /// This maps each log source (host, program and process ID) to the multiline secret that it has
    /// begun and not yet ended.
    private var open: [String: OpenSecret] = [:]
    /// This is the log source of the previous line. A line without a log prefix is attributed to
    /// that source.
    private var source = ""

    /// This is true if no secret continues into the next line.
    package var hasNoOpenSecret: Bool { open.isEmpty }

    package init(_ redaction: Redaction) { self.redaction = redaction }

    /// Redacts the next texts of the stream, such as log messages, and returns them with their line
    /// breaks preserved.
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

  /// Appends the scanned line to `shown`, with placeholders for the secrets that `scanner` found
  /// and for the cluster's own keys.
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

/// This collects redacted output, and can hide earlier lines when the end marker of a private key
/// reveals them as key data.
private struct RedactedPage {
  var bytes: [UInt8] = []
  /// This maps each log source to the byte ranges of its latest consecutive lines that look like
  /// base64 data of a private key.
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
