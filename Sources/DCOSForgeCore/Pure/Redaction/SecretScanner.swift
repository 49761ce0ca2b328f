/// How a secret goes on in the lines below.
enum OpenSecret: Sendable {
  /// A key or a certificate in PEM; only a private key is hidden.
  case key(isPrivate: Bool)
  /// Lines that are indented deeper.
  case block(indent: Int)
  /// A text between three quotes, for at most so many lines.
  case text(quote: UInt8, lines: Int)
  /// The whole next line.
  case line
  /// What `value` says in one of so many lines.
  case value(lines: Int)
}

/// How far a value without quotes goes.
enum ValueExtent {
  /// To a blank, or to what begins the next value.
  case word
  /// In a list: only to what begins the next value.
  case item
  /// To the end of the text around it.
  case text
  case line
}

/// Finds the secrets in one line, byte by byte, from left to right.
///
/// The line may come from anybody. What is looked at ahead is hidden and passed over, or ends
/// before the next look of its kind begins: a line takes time in proportion to its length, whatever
/// it says.
struct SecretScanner {
  /// What is not shown.
  struct Secret {
    let range: Range<Int>
    let placeholder: String
  }

  let bytes: [UInt8]
  let start: Int
  let end: Int
  /// In the order of their places.
  private(set) var secrets: [Secret] = []
  /// How the last one goes on.
  private(set) var open: OpenSecret?
  /// Whether a private key ends here that began before the line.
  private(set) var endsKey = false

  /// Where a private key began.
  private var keyStart: Int?
  /// In how many lines, with this one, the value of a secret may stand whose name came.
  private var valueLines: Int
  /// Whether the next `>` ends the start of an element that holds a secret.
  private var isInElement = false
  /// Whether no `<` follows any more.
  private var hasNoElements = false
  /// Up to here no `@` follows.
  private var plainEnd = 0
  /// The last program that takes a secret behind a short option.
  private var program: SecretNames.Meaning?

  /// Reads a line, or what follows its head.
  init(_ bytes: [UInt8], _ line: Range<Int>, valueLines: Int) {
    self.bytes = bytes
    start = line.lowerBound
    end = line.upperBound
    self.valueLines = valueLines
    let name = Self.name
    var index = start
    // Each reader gives the place where to go on.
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

  /// Hides a private key, and whatever was found in it.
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
    // mysql -pSECRET, but docker login -password SECRET.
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
      guard let value = value(of: name), pastQuote(from: value) != nil || isEncoded(at: value)
      else { return stop }
      return readSecret(name)
    case .signature:
      return first > start && Self.beforeParameter.contains(bytes[first - 1])
        ? readSecret(name) : stop
    case .label: return readLabel(name)
    case .value, .addition: return valueLines > 0 ? readSecret(name) : stop
    case .scheme:
      let value = pastBlanks(from: stop)
      return value > stop && isEncoded(at: value) ? readWord(from: value) : stop
    case .begin, .end: return readBoundary(name, word, isEnd: meaning == .end)
    case .directive: return readDirective(name)
    case .setting:
      let next = pastBlanks(from: stop)
      let setting = next..<endOfName(from: next)
      let isSecret = SecretNames.shared.meaning(of: setting, in: bytes)?.0 == .secret
      return isSecret && bytes[first].isCapitalLetter ? readDirective(setting) : stop
    case .proxy:
      guard let value = value(of: name) else { return stop }
      return max(stop, readHost(from: pastQuote(from: value) ?? value))
    case .login where program == .machine: return readLogin(behind: name)
    case .curl, .ldap, .login, .machine, .mysql, .redis: program = meaning
    case .user: if isOption, program == .curl { return readUser(name) }
    }
    return stop
  }

  /// The option behind which the last program takes a secret.
  private var secretOption: UInt8? {
    switch program {
    case .login: UInt8(ascii: "p")
    case .redis: UInt8(ascii: "a")
    case .ldap: UInt8(ascii: "w")
    default: nil
    }
  }

  /// Reads a secret behind its name, with or without a sign between them.
  private mutating func readDirective(_ name: Range<Int>) -> Int {
    let word = pastBlanks(from: name.upperBound)
    let hasSign = word == name.upperBound || value(of: name) != nil
    return hasSign ? readSecret(name) : readWord(from: word)
  }

  /// Reads the rest of a line of .netrc: `machine host login user password hunter2`.
  private mutating func readLogin(behind name: Range<Int>) -> Int {
    let user = pastBlanks(from: name.upperBound)
    guard user > name.upperBound else { return user }
    let next = pastBlanks(from: bytes[user..<end].firstIndex(where: Self.blanks.contains) ?? end)
    guard has("password ", at: next) else { return user }
    return readWord(from: pastBlanks(from: next + 9))
  }

  /// Reads what may be the name of a secret, whose value follows: `name: DB_PASSWORD`,
  /// `<name>db.password</name>`.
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

  /// Reads `curl -u user:password`.
  private mutating func readUser(_ option: Range<Int>) -> Int {
    guard let value = value(of: option) else { return option.upperBound }
    let stop =
      pastQuote(from: value).map { endOfQuoted(value..<$0, from: $0) }
      ?? endOfBare(from: value, .word)
    if let colon = bytes[value..<stop].firstIndex(of: UInt8(ascii: ":")) {
      hide((colon + 1)..<stop)
    }
    return stop
  }

  // MARK: values

  /// Reads the value of a name that says it is a secret.
  private mutating func readSecret(_ name: Range<Int>, extent: ValueExtent = .word) -> Int {
    guard let value = value(of: name) else { return readStart(ofElement: name) }
    isInElement = false
    valueLines = 0
    let isOption = bytes[name.lowerBound] == UInt8(ascii: "-")
    // As in a configuration.
    let isFirstInLine = bytes[start..<name.lowerBound].last { !Self.lead.contains($0) } == nil
    guard value < end else {
      if isFirstInLine { open = isOption ? .line : .block(indent: indent) }
      return end
    }
    let isQuoted = Self.closing.contains(bytes[name.upperBound])
    let isWholeLine = isFirstInLine && !isQuoted && !isOption
    if isNothing(at: value, isWholeLine: isWholeLine) { return value }
    if let printed = scalaValue(of: name, at: value) {
      hide(printed)
      return printed.upperBound
    }
    let stop: Int
    if !isQuoted, let quote = quote(before: name) {
      // "DB_PASSWORD=correct horse"
      stop = endOfQuoted(quote, from: value)
      hide(value..<stop)
    } else {
      let extent = extent == .word && isItem(name) ? .item : extent
      stop = readValue(from: value, isWholeLine ? .line : extent)
    }
    // The value may go on in deeper lines, but not when it holds names.
    if isFirstInLine, stop == end, open == nil, valueLines == 0 { open = .block(indent: indent) }
    return stop
  }

  /// Reads a value in any notation.
  private mutating func readValue(from value: Int, _ extent: ValueExtent) -> Int {
    // u'x' in Python, <<"x">> in Erlang.
    let opening =
      value + bytes[value..<end].prefix(2).prefix { Self.beforeQuote.contains($0) }.count
    if let inside = pastQuote(from: opening) {
      let quote = bytes[inside - 1]
      if extent == .line, bytes[inside..<end].starts(with: [quote, quote]) {
        return readLongText(from: inside + 2)
      }
      let stop = endOfQuoted(opening..<inside, from: inside)
      hide(inside..<stop)
      return stop
    }
    switch bytes[value] {
    case UInt8(ascii: "{") where holdsNames(from: value + 1):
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
      let stop = endOfBare(from: value, extent)
      hide(value..<stop)
      return stop
    }
  }

  private mutating func readWord(from first: Int) -> Int {
    let stop = endOfBare(from: first, .word)
    hide(first..<stop)
    return stop
  }

  /// Reads what follows three quotes.
  private mutating func readLongText(from inside: Int) -> Int {
    let quote = bytes[inside - 1]
    var stop = inside
    while stop < end, !bytes[stop..<end].starts(with: [quote, quote, quote]) { stop += 1 }
    hide(inside..<stop)
    if stop == end { open = .text(quote: quote, lines: Self.textLines) }
    return min(stop + 3, end)
  }

  // MARK: what shows itself

  /// Reads a password's hash as in /etc/shadow.
  private mutating func readHash(at index: Int) -> Int {
    guard let kind = Self.hashes.first(where: { has($0, at: index) }) else { return index + 1 }
    let first = index + kind.utf8.count
    let stop = bytes[first..<end].firstIndex(where: Self.behindHash.contains) ?? end
    guard stop - first >= 8 else { return first }
    hide(index..<stop)
    return stop
  }

  /// Reads a URL: `scheme://user:password@host`; Mesos's JSON has backslashes before slashes.
  private mutating func readAddress(at colon: Int) -> Int {
    var index = colon + 1
    for _ in 0..<2 {
      while index < end, bytes[index] == UInt8(ascii: "\\") { index += 1 }
      guard has("/", at: index) else { return colon + 1 }
      index += 1
    }
    return readHost(from: index)
  }

  /// Reads what stands before a path: `user:password@host`; and Slack's path, which is a secret.
  private mutating func readHost(from first: Int) -> Int {
    if has(Self.slack, at: first) { return readWord(from: first + Self.slack.utf8.count) }
    guard first >= plainEnd else { return first }
    let stop = bytes[first..<end].firstIndex(where: Self.behindHost.contains) ?? end
    // A password may hold both signs.
    let host =
      bytes[first..<stop].lastIndex(of: UInt8(ascii: "@")) ?? endOfPassword(behind: first..<stop)
    guard has("@", at: host) else {
      plainEnd = host
      return first
    }
    if let colon = bytes[first..<host].firstIndex(of: UInt8(ascii: ":")) {
      hide((colon + 1)..<host)
    } else if host - first >= Self.tokenUser {
      hide(first..<host)
    }
    return host
  }

  /// Notes the start of an element whose name says that it holds a secret.
  private mutating func readStart(ofElement name: Range<Int>) -> Int {
    let stop = name.upperBound
    if name.lowerBound > start, Self.beforeElement.contains(bytes[name.lowerBound - 1]),
      stop < end, Self.behindElement.contains(bytes[stop])
    {
      isInElement = true
    }
    return stop
  }

  /// Reads what an element holds: `<password>value<`.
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

  /// Reads the first or last line of a key or certificate: `-----BEGIN RSA PRIVATE KEY-----`.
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
