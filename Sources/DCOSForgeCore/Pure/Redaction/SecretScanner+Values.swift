extension SecretScanner {
  // MARK: where values begin

  func value(of name: Range<Int>) -> Int? {
    let isOption = bytes[name.lowerBound] == UInt8(ascii: "-")
    var index = Self.closing.end(in: bytes, name.upperBound..<end)
    // Non-ASCII bytes are skipped too, because they may be Unicode spaces.
    while index < end, Self.blanks.contains(bytes[index]) || bytes[index] >= 128 { index += 1 }
    guard index < end else { return isOption ? end : nil }
    if index > name.upperBound {
      // A value may follow without a separator, as in `secret { … }` and SQL's `PASSWORD 'x'`.
      let isSQLPassword = bytes[index].isQuote && has("password", at: name.upperBound - 8)
      let isStructure = bytes[index] == UInt8(ascii: "{") && startsMap(from: index + 1)
      if isSQLPassword || isStructure { return index }
    }
    if has("%22", at: index) { index += 3 }
    if let sign = endOfSign(at: index) { return pastBlanks(from: sign) }
    guard index < end else { return nil }
    if bytes[index] == UInt8(ascii: ","), isOption || isInPair(name) {
      return pastBlanks(from: index + 1)
    }
    return isOption && index > name.upperBound && bytes[index] != UInt8(ascii: "-") ? index : nil
  }

  /// Returns the index after a separator such as `=`, `:`, `=>`, `:=`, `->` or `%3D`, but not `::`.
  private func endOfSign(at index: Int) -> Int? {
    if has("-> ", at: index) { return index + 2 }
    if has("%3d", at: index) || has("%3a", at: index) { return index + 3 }
    let stop = bytes[index..<end].firstIndex { !Self.signs.contains($0) } ?? end
    let isScope = has("::", at: index) && stop < end && !Self.blanks.contains(bytes[stop])
    return stop > index && !isScope ? stop : nil
  }

  /// Returns whether `name` starts a pair, as in `('password', 'x')` or `{password,<<"x">>}`.
  private func isInPair(_ name: Range<Int>) -> Bool {
    let before = bytes[start..<name.lowerBound].last { !Self.opening.contains($0) }
    return before == UInt8(ascii: "(") || before == UInt8(ascii: "{")
  }

  // MARK: where values end

  /// Returns the end of an unquoted value. `Bearer abc` and `x="a b"` each count as one word.
  func endOfUnquoted(from first: Int, _ extent: ValueExtent) -> Int {
    if extent == .line { return end }
    var index = first
    if let scheme = Self.schemes.first(where: { has($0, at: first) }) {
      let stop = first + scheme.utf8.count
      let next = pastBlanks(from: stop)
      if next > stop, next < end { index = next }
    }
    while index < end {
      if let inside = pastQuote(from: index) {
        if index > first, Self.beforePart.contains(bytes[index - 1]) {
          index = pastQuoted(index..<inside)
        } else if inside < end, bytes[inside].isLetter || bytes[inside].isDigit {
          index = inside
        } else {
          return index
        }
      } else if ends(extent, at: index) {
        return index
      } else {
        index += 1
      }
    }
    return end
  }

  private func ends(_ extent: ValueExtent, at index: Int) -> Bool {
    // A backslash ends the value, because it may start an escaped line break (`\n`).
    if bytes[index] == UInt8(ascii: "\\") { return true }
    guard extent != .text, Self.betweenValues.contains(bytes[index]) else { return false }
    if extent == .word, Self.blanks.contains(bytes[index]) { return true }
    // The delimiter may be part of a password. It ends the value only if no word follows it, or if
    // that word is the next key.
    let stop = endOfName(from: index + 1)
    return stop == index + 1 || stop < end && Self.signs.contains(bytes[stop])
  }

  /// Returns the range of a value in Scala's unquoted `toString` format, as in `Map(token -> a b)`
  /// or `Map(DB_PASSWORD -> EnvVarString(a b), PORT -> EnvVarString(80))`.
  func scalaValue(of name: Range<Int>, at value: Int) -> Range<Int>? {
    let wrapper = Self.wrappers.first { has($0, at: value) }
    guard wrapper != nil || has(" -> ", at: name.upperBound) && isItem(name) else { return nil }
    let first = value + (wrapper?.utf8.count ?? 0)
    // `own` is the number of closing parentheses after the value that belong to a wrapper such as
    // `EnvVarString(`. `closing` also counts the parenthesis that closes the enclosing map or pair.
    let (own, closing) = wrapper == nil ? (0, 1) : (1, 2)
    var index = first
    while index < end {
      let next = bytes[index..<end].firstIndex { $0 != UInt8(ascii: ")") } ?? end
      let isEntry = has(", ", at: next) && has(" -> ", at: endOfName(from: next + 2))
      if next == end || isEntry { return first..<(isEntry ? max(index, next - own) : index) }
      if next - index >= closing, Self.afterMap.contains(bytes[next]) { return first..<index }
      index = next + 1
    }
    return first..<end
  }

  /// Returns whether `name` is a key in an inline list or map, such as `{user: x, password: y}`.
  func isItem(_ name: Range<Int>) -> Bool {
    let before = bytes[start..<name.lowerBound].last { !Self.blanks.contains($0) }
    return before.map(Self.beforeItem.contains) == true
  }

  /// Returns the index of the closing bracket for the content at `first`, or the line's end.
  func endOfList(from first: Int) -> Int {
    var index = first
    var depth = 1
    while index < end {
      if let inside = pastQuote(from: index) {
        index = pastQuoted(index..<inside)
        continue
      }
      switch bytes[index] {
      case UInt8(ascii: "["), UInt8(ascii: "("): depth += 1
      case UInt8(ascii: "]"), UInt8(ascii: ")"): depth -= 1
      default: break
      }
      if depth == 0 { return index }
      index += 1
    }
    return end
  }

  private func pastQuoted(_ opening: Range<Int>) -> Int {
    min(end, endOfQuoted(opening, from: opening.upperBound) + opening.count)
  }

  /// Returns the end of a quoted string, or of the line if the string is not closed. `opening` is
  /// the range of the opening quote, including its backslashes.
  func endOfQuoted(_ opening: Range<Int>, from first: Int) -> Int {
    let quote = bytes[opening.upperBound - 1]
    let depth = opening.count - 1
    var index = first
    while index < end {
      let slashes = index
      while index < end, bytes[index] == UInt8(ascii: "\\") { index += 1 }
      guard index < end else { break }
      guard bytes[index] == quote else {
        index += 1
        continue
      }
      // Count the backslashes before the quote that belong to the string itself. Each level of
      // nested quoting doubles them, and adds one more to escape the quote.
      let own = index - slashes - depth
      if own < 0 { return slashes }
      if own.isMultiple(of: 2 * (depth + 1)) {
        let more = lengthOfEscape(at: index, depth, own)
        if more == 0 { return index - depth }
        index += more
      } else {
        index += 1
      }
    }
    return end
  }

  /// Returns the length in bytes of an escaped quote, as in `'it''s'`, `'it'\''s'` and
  /// `'it'"'"'s'`, or 0 if the quote closes the string. `depth` is the number of backslashes before
  /// the opening quote, and `own` the number of further ones before this quote.
  private func lengthOfEscape(at index: Int, _ depth: Int, _ own: Int) -> Int {
    guard index + 1 < end else { return 0 }
    let quote = bytes[index]
    let next = bytes[index + 1]
    let rest = bytes[(index + 1)..<end]
    if depth == 0 {
      if next == quote { return 2 }
      if rest.starts(with: [UInt8(ascii: "\\"), quote, quote]) { return 4 }
      if rest.starts(with: "\"'\"'".utf8) { return 5 }
    }
    // In a Python string, each backslash is doubled, but a quote may be unescaped. A quote that a
    // letter or digit follows therefore does not end the string.
    return next.isLetter || next.isDigit || own > 0 && next == UInt8(ascii: "\\") ? 1 : 0
  }

  /// Returns the index of the `@` in a URL whose password contains a `/`, `?` or `#`. Without such
  /// an `@`, returns the index up to which the line was searched.
  func endOfPassword(behind host: Range<Int>) -> Int {
    let stop = host.upperBound
    guard stop < end, bytes[host].first != UInt8(ascii: "["),
      let colon = bytes[host].lastIndex(of: UInt8(ascii: ":")),
      bytes[stop] == UInt8(ascii: "#") || !bytes[(colon + 1)..<stop].allSatisfy(\.isDigit)
    else { return stop }
    let word = bytes[stop..<end].prefix { !Self.afterURL.contains($0) }
    return word.lastIndex(of: UInt8(ascii: "@")) ?? word.endIndex
  }

  // MARK: classifying values

  func isNonSecret(at value: Int, isWholeLine: Bool) -> Bool {
    let inside = pastQuote(from: value)
    let first = inside ?? value
    let word = Self.nonSecretValues.first { has($0, at: first) }
    guard let stop = word.map({ first + $0.utf8.count }) ?? endOfPath(from: first) else {
      return false
    }
    let next = isWholeLine && inside == nil ? pastBlanks(from: stop) : stop
    let behind = inside == nil ? Self.afterNonSecret : Self.closing
    return next == end || behind.contains(bytes[next])
  }

  /// Returns the end of a path such as `/etc/ssl/x.key`. Uppercase letters are not accepted, which
  /// distinguishes a path from a base64 password.
  private func endOfPath(from first: Int) -> Int? {
    let path = bytes[first..<end].prefix { Self.path.contains($0) }
    let isPath = path.first == UInt8(ascii: "/") && path.dropFirst().contains(UInt8(ascii: "/"))
    return isPath ? path.endIndex : nil
  }

  /// Returns whether a short keyword has a harmless value: `pass=12`, `PASS: a test`, `PWD=/root`.
  func isCountOrPath(behind name: Range<Int>) -> Bool {
    guard let value = value(of: name), value < end else { return false }
    let text = bytes[(pastQuote(from: value) ?? value)..<end]
    let next = text.first { !$0.isDigit } ?? UInt8(ascii: " ")
    return text.first == UInt8(ascii: "/")
      || text.first?.isDigit == true && Self.afterNonSecret.contains(next)
      || bytes[name.upperBound] == UInt8(ascii: ":") && bytes[name.upperBound - 1].isUppercaseLetter
  }

  func looksLikeBase64(at value: Int) -> Bool {
    let word = bytes[value..<end].prefix { $0.isLetter || $0.isDigit }
    return word.count >= 8 && word.looksLikeBase64
  }

  /// Returns whether the text after a `{` starts a map, as in `{user: x` or `{"user"`.
  func startsMap(from index: Int) -> Bool {
    let first = pastBlanks(from: index)
    let sign = pastBlanks(from: endOfName(from: first))
    return first == end || !Self.name.contains(bytes[first])
      || sign < end && Self.signs.contains(bytes[sign])
  }

  /// Returns whether the text after a `|` or `>` makes it the header of a YAML block scalar.
  func isBlockHeader(from index: Int) -> Bool {
    let next = bytes[index..<end].first { !Self.blockSigns.contains($0) }
    return next.map(Self.blanks.contains) ?? true
  }
}
