extension SecretScanner {
  // MARK: characters

  /// What names are made of.
  static let name = ByteSet(ByteSet.letters + ByteSet.digits + "_.-")
  static let word = ByteSet(ByteSet.letters + ByteSet.digits)
  static let blanks = ByteSet(" \t")
  /// What may stand before the first word of a line.
  static let lead = ByteSet(" \t-#;+>*/$\"'")
  /// What may end a name: quotes, Erlang's `>>`.
  static let closing = ByteSet("\\\"'>")
  /// What may stand between the bracket and the name of a pair: `(u'`, `{<<"`, `{:`.
  static let opening = ByteSet("\\\"'<:ub")
  static let signs = ByteSet(":=>")
  static let beforeQuote = ByteSet("uUbBrRfF<@&")
  /// What may stand before a quote inside a value.
  static let beforePart = ByteSet(":=")
  static let beforeParameter = ByteSet("?&;")
  static let beforeElement = ByteSet("<:")
  static let behindElement = ByteSet("> \t")
  static let betweenValues = ByteSet(" \t,;&}])<>|")
  static let beforeItem = ByteSet(",{[(")
  static let behindHash = ByteSet(" \t:\"'")
  static let behindHost = ByteSet(" \t/?#\"'<>\\")
  static let behindURL = ByteSet(" \t\"'<>\\")
  static let behindMap = ByteSet(" \t,]\"\\")
  static let behindNothing = ByteSet(" \t,;}])#\"'\\<&|")
  static let path = ByteSet("abcdefghijklmnopqrstuvwxyz" + ByteSet.digits + "/._-")
  /// The kind of key in PEM.
  static let label = ByteSet(ByteSet.letters + ByteSet.digits + " ")
  /// What may follow `|` in YAML.
  static let blockSigns = ByteSet(ByteSet.digits + "+-")

  // MARK: words; the lines' case does not matter

  static let slack = "hooks.slack.com/services/"
  static let schemes = ["basic", "bearer", "digest", "token"]
  /// Marathon's classes for the value of a variable: state/EnvVarValue.scala, and its API's.
  static let wrappers = ["envvarstring(", "envvarvalue("]
  static let hashes = ["$1$", "$2a$", "$2b$", "$2y$", "$5$", "$6$", "$y$", "$apr1$"]
  static let nothing = [
    "null", "none", "nil", "undefined", "true", "false", "~", "[]", "(null)", "<nil>", "<none>",
    Redaction.placeholder,
  ]

  // MARK: tokens

  /// How tokens begin that are known by it, and private keys in base64.
  private static let tokens = [
    "eyJ", "AKIA", "ASIA", "ghp_", "gho_", "ghu_", "ghs_", "ghr_", "github_pat_", "glpat-",
    "xoxb-", "xoxp-", "xoxa-", "xapp-", "hvs.", "npm_", "dckr_pat_", "sk_live_", "AIza",
    "b3BlbnNzaC1rZXktdjE", "LS0tLS1CRUdJTiBQUkl", "LS0tLS1CRUdJTiBSU0", "LS0tLS1CRUdJTiBFQy",
    "LS0tLS1CRUdJTiBFTkN", "LS0tLS1CRUdJTiBPUEV",
  ].map { Array($0.utf8) }
  private static let firstOfTokens = ByteSet("eAgxhndsbL")
  /// So many letters and digits follow such a beginning, at least.
  private static let tokenLength = 10
  /// The fewest characters of a URL's user that is a token: GitHub's have 40, names seldom 20.
  static let tokenUser = 20

  /// In how many lines the value may stand behind the name of a secret.
  static let valueLines = 4
  /// The most lines of a text between three quotes.
  static let textLines = 100

  /// Where a token begins in a name.
  func token(in name: Range<Int>) -> Int? {
    var index = name.lowerBound
    while name.upperBound - index > Self.tokenLength + 2 {
      if Self.firstOfTokens.contains(bytes[index]), isToken(bytes[index..<name.upperBound]) {
        return index
      }
      index = Self.word.end(in: bytes, index..<name.upperBound) + 1
    }
    return nil
  }

  private func isToken(_ word: ArraySlice<UInt8>) -> Bool {
    Self.tokens.contains { beginning in
      let rest = word.dropFirst(beginning.count).prefix(Self.tokenLength)
      return word.starts(with: beginning) && rest.count == Self.tokenLength
        && rest.allSatisfy { $0.isLetter || $0.isDigit }
    }
  }

  // MARK: reading

  /// Whether this text, in small letters, stands here in any case.
  func has(_ text: String, at index: Int) -> Bool {
    guard index >= start, end - index >= text.utf8.count else { return false }
    var place = index
    for wanted in text.utf8 {
      guard bytes[place].lowered == wanted else { return false }
      place += 1
    }
    return true
  }

  func endOfName(from first: Int) -> Int {
    Self.name.end(in: bytes, first..<end)
  }

  func pastBlanks(from index: Int) -> Int {
    Self.blanks.end(in: bytes, index..<end)
  }

  /// The place behind a quote that stands here, or behind backslashes; nil when none does.
  func pastQuote(from index: Int) -> Int? {
    var index = index
    while index < end, bytes[index] == UInt8(ascii: "\\") { index += 1 }
    return index < end && bytes[index].isQuote ? index + 1 : nil
  }

  /// The quote directly before a name, with its backslashes.
  func quote(before name: Range<Int>) -> Range<Int>? {
    guard let quote = bytes[start..<name.lowerBound].indices.last, bytes[quote].isQuote else {
      return nil
    }
    let slashes = bytes[start..<quote].reversed().prefix { $0 == UInt8(ascii: "\\") }.count
    return (quote - slashes)..<name.lowerBound
  }

  /// How deep the line is indented; the dash of a list counts.
  var indent: Int {
    bytes[start..<end].prefix { Self.blanks.contains($0) || $0 == UInt8(ascii: "-") }.count
  }
}
