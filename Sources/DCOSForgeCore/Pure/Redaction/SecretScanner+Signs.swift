extension SecretScanner {
  // MARK: characters

  static let name = ByteSet(ByteSet.letters + ByteSet.digits + "_.-")
  static let word = ByteSet(ByteSet.letters + ByteSet.digits)
  static let blanks = ByteSet(" \t")
  /// The characters that may precede a name that still counts as the first word of its line.
  static let lead = ByteSet(" \t-#;+>*/$\"'")
  /// The characters after the name in a pair like `('password', 'x')`, including Erlang's `>>`.
  static let closing = ByteSet("\\\"'>")
  /// The characters between a pair's opening bracket and its name, as in `(u'`, `{<<"` and `{:`.
  static let opening = ByteSet("\\\"'<:ub")
  static let signs = ByteSet(":=>")
  static let beforeQuote = ByteSet("uUbBrRfF<@&")
  /// The characters after which a quote starts a quoted part of a value, as in `x="a b"`.
  static let beforePart = ByteSet(":=")
  static let beforeParameter = ByteSet("?&;")
  static let beforeElement = ByteSet("<:")
  static let afterElement = ByteSet("> \t")
  static let betweenValues = ByteSet(" \t,;&}])<>|")
  static let beforeItem = ByteSet(",{[(")
  static let afterHash = ByteSet(" \t:\"'")
  static let afterHost = ByteSet(" \t/?#\"'<>\\")
  static let afterURL = ByteSet(" \t\"'<>\\")
  static let afterMap = ByteSet(" \t,]\"\\")
  static let afterNonSecret = ByteSet(" \t,;}])#\"'\\<&|")
  static let path = ByteSet("abcdefghijklmnopqrstuvwxyz" + ByteSet.digits + "/._-")
  /// The characters of a PEM label, such as `RSA PRIVATE KEY`.
  static let label = ByteSet(ByteSet.letters + ByteSet.digits + " ")
  /// The indicators that may follow the `|` or `>` of a YAML block scalar.
  static let blockSigns = ByteSet(ByteSet.digits + "+-")

  // MARK: case-insensitive keywords

  static let slack = "hooks.slack.com/services/"
  static let schemes = ["basic", "bearer", "digest", "token"]
  /// The class names in which Marathon prints an environment variable's value, from
  /// `state/EnvVarValue.scala` and from its API.
  static let wrappers = ["envvarstring(", "envvarvalue("]
  static let hashes = ["$1$", "$2a$", "$2b$", "$2y$", "$5$", "$6$", "$y$", "$apr1$"]
  static let nonSecretValues = [
    "null", "none", "nil", "undefined", "true", "false", "~", "[]", "(null)", "<nil>", "<none>",
    Redaction.placeholder,
  ]

  // MARK: tokens

  /// The prefixes of well-known access tokens and base64-encoded private keys.
  private static let tokens = [
    "eyJ", "AKIA", "ASIA", "ghp_", "gho_", "ghu_", "ghs_", "ghr_", "github_pat_", "glpat-",
    "xoxb-", "xoxp-", "xoxa-", "xapp-", "hvs.", "npm_", "dckr_pat_", "sk_live_", "AIza",
    "b3BlbnNzaC1rZXktdjE", "LS0tLS1CRUdJTiBQUkl", "LS0tLS1CRUdJTiBSU0", "LS0tLS1CRUdJTiBFQy",
    "LS0tLS1CRUdJTiBFTkN", "LS0tLS1CRUdJTiBPUEV",
  ].map { Array($0.utf8) }
  private static let tokenInitials = ByteSet("eAgxhndsbL")
  /// The minimum number of letters and digits after a token's prefix.
  private static let tokenLength = 10
  /// The length from which a URL's user name counts as a token. GitHub's tokens have 40 characters,
  /// and real names rarely have 20.
  static let minimumTokenUserLength = 20

  /// The number of lines after a secret's name within which its value is expected.
  static let valueLines = 4
  static let maximumTripleQuotedLines = 100

  func token(in name: Range<Int>) -> Int? {
    var index = name.lowerBound
    while name.upperBound - index > Self.tokenLength + 2 {
      if Self.tokenInitials.contains(bytes[index]), isToken(bytes[index..<name.upperBound]) {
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

  /// Returns whether `text`, which must be lowercase, appears at `index` in any letter case.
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

  func pastQuote(from index: Int) -> Int? {
    var index = index
    while index < end, bytes[index] == UInt8(ascii: "\\") { index += 1 }
    return index < end && bytes[index].isQuote ? index + 1 : nil
  }

  func quote(before name: Range<Int>) -> Range<Int>? {
    guard let quote = bytes[start..<name.lowerBound].indices.last, bytes[quote].isQuote else {
      return nil
    }
    let slashes = bytes[start..<quote].reversed().prefix { $0 == UInt8(ascii: "\\") }.count
    return (quote - slashes)..<name.lowerBound
  }

  var indent: Int {
    bytes[start..<end].prefix { Self.blanks.contains($0) || $0 == UInt8(ascii: "-") }.count
  }
}
