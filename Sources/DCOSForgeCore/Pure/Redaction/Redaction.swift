/// Takes secrets out of text that leaves a cluster: log lines and evidence.
///
/// It knows forms (names that say what their values are, headers, passwords in URLs, tokens of
/// known shapes, private keys) and the cluster's own private keys in base64 and hexadecimal, not
/// meanings: a password in the middle of a sentence stays. The text may come from anybody; it takes
/// time in proportion to its length.
package struct Redaction: Sendable {
  /// What stands in the place of a secret.
  package static let placeholder = "[redacted]"
  /// What stands in the place of a private key.
  package static let keyPlaceholder = "[redacted private key]"

  private let known: KnownSecrets

  /// Makes a redaction that also knows these secrets, in base64 or hexadecimal.
  package init(known: [String] = []) { self.known = KnownSecrets(known) }

  /// The text without its secrets; its lines stay lines.
  package func text(_ text: String) -> String {
    var stream = Stream(self)
    return stream.texts([text])[0]
  }
}

/// The last word of a line, which may be the line of a private key.
private struct KeyLine {
  /// Where it stands, with the quotes behind it; empty in an empty line.
  let word: Range<Int>
  /// Whether it can belong to a key that began before.
  let isLikely: Bool
  /// Whether it hardly can be anything else.
  let isCertain: Bool

  private static let before = ByteSet(" \t\"',:=")
  private static let behind = ByteSet(" \t\"',;=")
  /// With a backslash, because `\n` may stand for the line ends.
  private static let base64 = ByteSet(ByteSet.letters + ByteSet.digits + "+/\\")
  /// PEM has 64, 70 or 76 characters in a line, the last one has fewer.
  private static let shortest = 60
  private static let shortestAlone = 20
  /// How public keys of SSH begin.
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
    // Numbers in hexadecimal have letters of one case.
    let isMixed = text.isEncoded && text.contains(where: \.isCapitalLetter)
    isLikely = isAlone || isMixed
    isCertain =
      isMixed && text.count >= (isAlone ? Self.shortestAlone : Self.shortest)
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

  /// The part of the next line that belongs to the secret, and how it goes on behind it; nil when
  /// none does.
  fileprivate func part(
    of line: Range<Int>, in bytes: [UInt8], _ key: KeyLine
  ) -> (range: Range<Int>, open: OpenSecret?)? {
    let indent = bytes[line].prefix(while: SecretScanner.blanks.contains).count
    let text = (line.lowerBound + indent)..<line.upperBound
    switch self {
    case .key(let isPrivate): return isPrivate && key.isLikely ? (key.word, self) : nil
    case .block(let outer):
      // The items of a list need not be deeper than its name.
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
  /// Texts that come one after the other: a secret may take several lines, and those of several
  /// programs may stand between each other.
  package struct Stream: Sendable {
    private let redaction: Redaction
    /// What goes on, by what stands before a log's messages: host, program, process.
    private var open: [String: OpenSecret] = [:]
    /// Whose line was the last: a message may go on without saying so again.
    private var source = ""

    /// Whether the next line stands for itself.
    package var isAtRest: Bool { open.isEmpty }

    /// Begins with the first line of a source.
    package init(_ redaction: Redaction) { self.redaction = redaction }

    /// The next texts without their secrets; their lines stay lines.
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
      let head = LogHead(bytes, line)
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

  /// Adds what a scanner read, without the secrets.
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

/// What is shown, but for the lines that turn out to be a private key when its end comes.
private struct RedactedPage {
  var bytes: [UInt8] = []
  /// The last lines of each source, as long as they may belong to a key.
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
