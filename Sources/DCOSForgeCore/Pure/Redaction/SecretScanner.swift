/// The way in which a secret or a certificate continues on the following lines.
enum OpenSecret: Sendable {
  /// A PEM key or certificate, whose lines are redacted only for a private key.
  case key(isPrivate: Bool)
  /// The lines that are indented more deeply than `indent`.
  case block(indent: Int)
  /// A triple-quoted string, up to its closing quotes but for at most `lines` lines.
  case text(quote: UInt8, lines: Int)
  /// The whole next line.
  case line
  /// The content of a `value` key within `lines` lines, after a line such as `name: DB_PASSWORD`.
  case value(lines: Int)
}

/// The place where an unquoted secret value ends.
enum ValueExtent {
  /// Whitespace, or the start of the next value.
  case word
  /// The start of the next item of a list.
  case item
  /// The end of the enclosing string.
  case text
  case line
}

/// A scanner that finds the secrets in one line. The line is untrusted, so the running time must be
/// linear for any input. Text that is searched ahead is therefore either redacted and skipped, or
/// never searched again for the same kind of secret.
struct SecretScanner {
  struct Secret {
    let range: Range<Int>
    let placeholder: String
  }

  let bytes: [UInt8]
  let start: Int
  let end: Int
  /// The secrets, in the order of their positions.
  private(set) var secrets: [Secret] = []
  private(set) var open: OpenSecret?
  /// Whether the line ends a private key that started on an earlier line.
  private(set) var endsKey = false

  /// The start of a private key whose end has not been found yet.
  private var keyStart: Int?
  /// The number of lines, including this one, in which a named secret's value may still appear.
  private var valueLines: Int
  /// Whether the next `>` closes the start tag of an XML element that contains a secret.
  private var isInElement = false
  /// Whether the rest of the line is known to have no `<`, which saves searching it again.
  private var hasNoElements = false
  private var searchedForAtSignUpTo = 0
  /// The last program on the line that takes a secret in a short option, as `mysql -p` does.
  private var program: SecretNames.Meaning?

  /// Finds the secrets in one line, which must not include its log prefix.
  init(_ bytes: [UInt8], _ line: Range<Int>, valueLines: Int) {
    self.bytes = bytes
    start = line.lowerBound
    end = line.upperBound
    self.valueLines = valueLines
    let name = Self.name
    var index = start
    // Each `read` method returns the index at which scanning continues.
    while index < end {
      switch bytes[index] {
      case let byte where name.contains(byte): index = readName(from: index)
      case UInt8(ascii: ":"): index = readAddress(at: index)
      case UInt8(ascii: "$"): index = readHash(at: index)
      case UInt8(ascii: ">"): index = readElement(from: index + 1)
      default: index += 1
      }
    }
    if let keyStart {
      hideKey(keyStart..<end)
      open = .key(isPrivate: true)
    } else if open == nil, self.valueLines > 1 {
      open = .value(lines: self.valueLines - 1)
    }
  }

  private mutating func hide(_ range: Range<Int>) {
    if !range.isEmpty { secrets.append(Secret(range: range, placeholder: Redaction.placeholder)) }
  }

  /// Redacts a private key as a whole, replacing any secrets that were found inside it.
  private mutating func hideKey(_ range: Range<Int>) {
    while let last = secrets.last, last.range.lowerBound >= range.lowerBound {
      secrets.removeLast()
    }
    secrets.append(Secret(range: range, placeholder: Redaction.keyPlaceholder))
  }

  // MARK: names

  private mutating func readName(from first: Int) -> Int {
    let name = first..<endOfName(from: first)
    let stop = name.upperBound
    if let token = token(in: name) {
      hide(token..<stop)
      return stop
    }
    let isOption = bytes[first] == UInt8(ascii: "-")
    if isOption, name.count == 2, bytes[first + 1] == secretOption { return readSecret(name) }
    let meaning = SecretNames.shared.meaning(of: name, in: bytes)
    // The password is attached in `mysql -pSECRET`, but is a separate word in `docker login
    // -password SECRET`.
    if isOption, name.count > 2, meaning?.start != first + 1 || program == .mysql {
      switch (program, bytes[first + 1]) {
      case (.mysql, UInt8(ascii: "p")), (.login, UInt8(ascii: "p")):
        return readWord(from: first + 2)
      case (.curl, UInt8(ascii: "u")) where stop < end && bytes[stop] == UInt8(ascii: ":"):
        return readWord(from: stop + 1)
      default: break
      }
    }
    guard let (meaning, word) = meaning else { return stop }
    switch meaning {
    case .secret:
      let isShort = word == first && stop - word <= 4
      return isShort && isCountOrPath(behind: name) ? stop : readSecret(name)
    case .header: return readSecret(name, extent: .text)
    case .encoded:
      guard let value = value(of: name), pastQuote(from: value) != nil || looksLikeBase64(at: value)
      else { return stop }
      return readSecret(name)
    case .signature:
      return first > start && Self.beforeParameter.contains(bytes[first - 1])
        ? readSecret(name) : stop
    case .label: return readLabel(name)
    case .value, .addition: return valueLines > 0 ? readSecret(name) : stop
    case .scheme:
      let value = pastBlanks(from: stop)
      return value > stop && looksLikeBase64(at: value) ? readWord(from: value) : stop
    case .begin, .end: return readBoundary(name, word, isEnd: meaning == .end)
    case .directive: return readDirective(name)
    case .setting:
      let next = pastBlanks(from: stop)
      let setting = next..<endOfName(from: next)
      let isSecret = SecretNames.shared.meaning(of: setting, in: bytes)?.0 == .secret
      return isSecret && bytes[first].isUppercaseLetter ? readDirective(setting) : stop
    case .proxy:
      guard let value = value(of: name) else { return stop }
      return max(stop, readHost(from: pastQuote(from: value) ?? value))
    case .login where program == .machine: return readLogin(behind: name)
    case .curl, .ldap, .login, .machine, .mysql, .redis: program = meaning
    case .user: if isOption, program == .curl { return readUser(name) }
    }
    return stop
  }

  private var secretOption: UInt8? {
    switch program {
    case .login: UInt8(ascii: "p")
    case .redis: UInt8(ascii: "a")
    case .ldap: UInt8(ascii: "w")
    default: nil
    }
  }

  private mutating func readDirective(_ name: Range<Int>) -> Int {
    let word = pastBlanks(from: name.upperBound)
    let hasSign = word == name.upperBound || value(of: name) != nil
    return hasSign ? readSecret(name) : readWord(from: word)
  }

  /// Redacts the password in a `.netrc` entry, such as `machine host login user password x`.
  private mutating func readLogin(behind name: Range<Int>) -> Int {
    let user = pastBlanks(from: name.upperBound)
    guard user > name.upperBound else { return user }
    let next = pastBlanks(from: bytes[user..<end].firstIndex(where: Self.blanks.contains) ?? end)
    guard has("password ", at: next) else { return user }
    return readWord(from: pastBlanks(from: next + 9))
  }

  /// Notes a value that names a secret, as in `name: DB_PASSWORD` or `<name>db.password</name>`.
  private mutating func readLabel(_ label: Range<Int>) -> Int {
    let stop = label.upperBound
    let isElement = stop < end && bytes[stop] == UInt8(ascii: ">")
    guard let value = isElement ? stop + 1 : value(of: label) else { return stop }
    let first = pastQuote(from: value) ?? value
    let name = first..<endOfName(from: first)
    guard !name.isEmpty else { return stop }
    let isSecret = SecretNames.shared.meaning(of: name, in: bytes)?.0 == .secret
    valueLines = isSecret ? Self.valueLines : 0
    isInElement = isSecret && !isElement
    return value
  }

  /// Redacts the password in `curl -u user:password`.
  private mutating func readUser(_ option: Range<Int>) -> Int {
    guard let value = value(of: option) else { return option.upperBound }
    let stop =
      pastQuote(from: value).map { endOfQuoted(value..<$0, from: $0) }
      ?? endOfUnquoted(from: value, .word)
    if let colon = bytes[value..<stop].firstIndex(of: UInt8(ascii: ":")) {
      hide((colon + 1)..<stop)
    }
    return stop
  }

  // MARK: values

  private mutating func readSecret(_ name: Range<Int>, extent: ValueExtent = .word) -> Int {
    guard let value = value(of: name) else { return readStart(ofElement: name) }
    isInElement = false
    valueLines = 0
    let isOption = bytes[name.lowerBound] == UInt8(ascii: "-")
    // A secret's name at the start of the line is treated like a key in a configuration file,
    // whose value is the rest of the line.
    let isFirstInLine = bytes[start..<name.lowerBound].last { !Self.lead.contains($0) } == nil
    guard value < end else {
      if isFirstInLine { open = isOption ? .line : .block(indent: indent) }
      return end
    }
    let isQuoted = Self.closing.contains(bytes[name.upperBound])
    let isWholeLine = isFirstInLine && !isQuoted && !isOption
    if isNonSecret(at: value, isWholeLine: isWholeLine) { return value }
    if let printed = scalaValue(of: name, at: value) {
      hide(printed)
      return printed.upperBound
    }
    let stop: Int
    if !isQuoted, let quote = quote(before: name) {
      // The name and the value share one pair of quotes, as in `"DB_PASSWORD=correct horse"`.
      stop = endOfQuoted(quote, from: value)
      hide(value..<stop)
    } else {
      let extent = extent == .word && isItem(name) ? .item : extent
      stop = readValue(from: value, isWholeLine ? .line : extent)
    }
    // The value may continue on more deeply indented lines, unless it is a map.
    if isFirstInLine, stop == end, open == nil, valueLines == 0 { open = .block(indent: indent) }
    return stop
  }

  private mutating func readValue(from value: Int, _ extent: ValueExtent) -> Int {
    // A prefix may precede the quote, as in Python's `u'x'` and Erlang's `<<"x">>`.
    let opening =
      value + bytes[value..<end].prefix(2).prefix { Self.beforeQuote.contains($0) }.count
    if let inside = pastQuote(from: opening) {
      let quote = bytes[inside - 1]
      if extent == .line, bytes[inside..<end].starts(with: [quote, quote]) {
        return readTripleQuoted(from: inside + 2)
      }
      let stop = endOfQuoted(opening..<inside, from: inside)
      hide(inside..<stop)
      return stop
    }
    switch bytes[value] {
    case UInt8(ascii: "{") where startsMap(from: value + 1):
      valueLines = Self.valueLines
      return value + 1
    case UInt8(ascii: "|") where isBlockHeader(from: value + 1),
      UInt8(ascii: ">") where isBlockHeader(from: value + 1):
      return end
    case UInt8(ascii: "[") where extent != .line, UInt8(ascii: "(") where extent != .line:
      let stop = endOfList(from: value + 1)
      hide((value + 1)..<stop)
      return stop
    default:
      let stop = endOfUnquoted(from: value, extent)
      hide(value..<stop)
      return stop
    }
  }

  private mutating func readWord(from first: Int) -> Int {
    let stop = endOfUnquoted(from: first, .word)
    hide(first..<stop)
    return stop
  }

  private mutating func readTripleQuoted(from inside: Int) -> Int {
    let quote = bytes[inside - 1]
    var stop = inside
    while stop < end, !bytes[stop..<end].starts(with: [quote, quote, quote]) { stop += 1 }
    hide(inside..<stop)
    if stop == end { open = .text(quote: quote, lines: Self.maximumTripleQuotedLines) }
    return min(stop + 3, end)
  }

  // MARK: secrets that are recognized by their format

  /// Redacts a password hash in the format of `/etc/shadow`.
  private mutating func readHash(at index: Int) -> Int {
    guard let kind = Self.hashes.first(where: { has($0, at: index) }) else { return index + 1 }
    let first = index + kind.utf8.count
    let stop = bytes[first..<end].firstIndex(where: Self.afterHash.contains) ?? end
    guard stop - first >= 8 else { return first }
    hide(index..<stop)
    return stop
  }

  /// Redacts the password in `scheme://user:password@host`. The slashes may be escaped with
  /// backslashes, as in Mesos's JSON.
  private mutating func readAddress(at colon: Int) -> Int {
    var index = colon + 1
    for _ in 0..<2 {
      while index < end, bytes[index] == UInt8(ascii: "\\") { index += 1 }
      guard has("/", at: index) else { return colon + 1 }
      index += 1
    }
    return readHost(from: index)
  }

  /// Redacts the credentials in `user:password@host`, or the secret path of a Slack webhook.
  private mutating func readHost(from first: Int) -> Int {
    if has(Self.slack, at: first) { return readWord(from: first + Self.slack.utf8.count) }
    guard first >= searchedForAtSignUpTo else { return first }
    let stop = bytes[first..<end].firstIndex(where: Self.afterHost.contains) ?? end
    // The last `@` is used, because a password may contain both `@` and `:`.
    let host =
      bytes[first..<stop].lastIndex(of: UInt8(ascii: "@")) ?? endOfPassword(behind: first..<stop)
    guard has("@", at: host) else {
      searchedForAtSignUpTo = host
      return first
    }
    if let colon = bytes[first..<host].firstIndex(of: UInt8(ascii: ":")) {
      hide((colon + 1)..<host)
    } else if host - first >= Self.minimumTokenUserLength {
      hide(first..<host)
    }
    return host
  }

  /// Notes whether a secret's name is an XML start tag, whose content is redacted later.
  private mutating func readStart(ofElement name: Range<Int>) -> Int {
    let stop = name.upperBound
    if name.lowerBound > start, Self.beforeElement.contains(bytes[name.lowerBound - 1]),
      stop < end, Self.afterElement.contains(bytes[stop])
    {
      isInElement = true
    }
    return stop
  }

  /// Redacts the content of an XML element, as in `<password>value<`.
  private mutating func readElement(from index: Int) -> Int {
    guard isInElement, !hasNoElements else { return index }
    isInElement = false
    if index - start > 1, bytes[index - 2] == UInt8(ascii: "/") { return index }
    let first = pastBlanks(from: index)
    if first == end { open = .block(indent: indent) }
    guard let stop = bytes[first..<end].firstIndex(of: UInt8(ascii: "<")) else {
      hasNoElements = true
      return index
    }
    hide(first..<stop)
    return stop
  }

  /// Reads a PEM boundary, such as `-----BEGIN RSA PRIVATE KEY-----`.
  private mutating func readBoundary(_ name: Range<Int>, _ word: Int, isEnd: Bool) -> Int {
    let label = bytes[name.upperBound..<end].prefix { Self.label.contains($0) }.indices
    guard word - name.lowerBound >= 5, has("-----", at: word - 5), has("-----", at: label.endIndex)
    else { return name.upperBound }
    let stop = label.endIndex + 5
    if !label.contains(where: { has("private key", at: $0) }) {
      open = isEnd ? nil : .key(isPrivate: false)
    } else if isEnd {
      endsKey = endsKey || keyStart == nil
      hideKey((keyStart ?? start)..<stop)
      keyStart = nil
    } else {
      keyStart = keyStart ?? word - 5
    }
    return stop
  }
}
