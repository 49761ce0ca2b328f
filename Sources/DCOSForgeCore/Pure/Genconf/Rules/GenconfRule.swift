import ForgeModel
import ForgeSupport

/// The validation of one DC/OS parameter, after DC/OS has converted its value to a string. The
/// sources are the `validate_*` functions in `gen/calc.py` and the `switch` cases in
/// `gen/dcos-config.yaml`.
struct GenconfRule: Sendable {
  /// A description of the rule, which is empty if every value is accepted.
  let text: String
  struct Setting {
    var version: DCOSVersion
    var contents: GenconfContents
  }

  /// A closure that throws the rejection or crash that DC/OS's installer would produce.
  let check: @Sendable (String, Setting) throws(GenconfError) -> Void

  init(
    _ text: String,
    _ check: @escaping @Sendable (String, Setting) throws(GenconfError) -> Void
  ) {
    self.text = text
    self.check = check
  }

  static let none = GenconfRule("") { (_, _) throws(GenconfError) in }

  static func choice(_ values: String...) -> GenconfRule {
    GenconfRule("one of " + values.map { $0.isEmpty ? "empty" : $0 }.joined(separator: ", ")) {
      (value, _) throws(GenconfError) in
      guard values.contains(value) else {
        throw .rejected(
          "must be one of \(values.joined(separator: ", ")), but is \(value.excerpt)")
      }
    }
  }

  static let boolean = choice("true", "false")

  static func integer(_ low: Int, _ high: Int? = nil) -> GenconfRule {
    GenconfRule(
      high.map { "a whole number from \(low) to \($0)" } ?? "a whole number of at least \(low)"
    ) { (value, _) throws(GenconfError) in try requireInteger(value, low, high) }
  }

  static func requireInteger(_ value: String, _ low: Int, _ high: Int?) throws(GenconfError) {
    guard let number = PythonText.integer(value) else {
      throw .rejected("must be a whole number, but is \(value.excerpt)")
    }
    guard number >= low, high.map({ number <= $0 }) ?? true else {
      throw .rejected(
        "must be \(high.map { "from \(low) to \($0)" } ?? "at least \(low)"), but is \(number)")
    }
  }

  static let anyInteger = GenconfRule("a whole number") { (value, _) throws(GenconfError) in
    guard PythonText.integer(value) != nil else {
      throw .rejected("must be a whole number, but is \(value.excerpt)")
    }
  }

  /// The rule for Admin Router's gRPC port. DC/OS's check has no error message, so a number out of
  /// range crashes the installer.
  static let grpcPort = GenconfRule("a whole number from 1 to 65535") {
    (value, _) throws(GenconfError) in
    guard let number = PythonText.integer(value) else {
      throw .rejected("must be a whole number, but is \(value.excerpt)")
    }
    guard (1...65535).contains(number) else {
      throw .crash("the port \(number) is not from 1 to 65535")
    }
  }

  static let logRetention = GenconfRule("a whole number of at least 1024") {
    (value, _) throws(GenconfError) in
    guard let number = PythonText.integer(value) else {
      throw .crash("\(value.excerpt) is not a whole number")
    }
    guard number >= 1024 else { throw .rejected("must be at least 1024, but is \(number)") }
  }

  static let masterCount = GenconfRule("1, 3, 5, 7 or 9") { (value, _) throws(GenconfError) in
    guard let number = PythonText.integer(value) else {
      throw .crash("\(value.excerpt) is not a whole number")
    }
    guard [1, 3, 5, 7, 9].contains(number) else {
      throw .rejected("there must be 1, 3, 5, 7 or 9 masters, not \(number)")
    }
  }

  static let absolutePath = GenconfRule("an absolute path") { (value, _) throws(GenconfError) in
    guard value.hasPrefix("/") else {
      throw .rejected("must be an absolute path, but is \(value.excerpt)")
    }
  }

  static let dictionary = GenconfRule("a mapping") { (value, _) throws(GenconfError) in
    _ = try object(value)
  }

  static let textList = GenconfRule("a list of strings") { (value, _) throws(GenconfError) in
    _ = try texts(value)
  }

  static let bootstrapURL = GenconfRule("longer than one character, no trailing slash") {
    (value, _) throws(GenconfError) in
    guard value.unicodeScalars.count > 1 else { throw .rejected("must be a URL") }
    guard !value.hasSuffix("/") else {
      throw .rejected("must not end in /", fix: "http://<bootstrap node>:<port>")
    }
  }

  /// The rule for `exhibitor_bootstrap_ca_url`.
  static let authorityURL = GenconfRule("empty, or https:// without a trailing slash") {
    (value, _) throws(GenconfError) in
    guard !value.isEmpty else { return }
    guard !value.hasSuffix("/") else { throw .rejected("must not end in /") }
    guard value.hasPrefix("https://"),
      value.split(separator: "://", omittingEmptySubsequences: false).count == 2
    else { throw .rejected("must be an https:// URL") }
  }

  static let s3Prefix = GenconfRule("no trailing slash") { (value, _) throws(GenconfError) in
    guard !value.hasSuffix("/") else { throw .rejected("must not end in /") }
  }

  static let zooKeeperHosts = GenconfRule("does not start with zk://") {
    (value, _) throws(GenconfError) in
    guard !value.hasPrefix("zk://") else {
      throw .rejected("must be host:port,host:port without zk://")
    }
  }

  static let zooKeeperPath = GenconfRule("starts with /") { (value, _) throws(GenconfError) in
    guard value.hasPrefix("/") else { throw .rejected("must start with /") }
  }

  static let searchDomains = GenconfRule(
    "at most 6 space-separated domains, under 256 characters, no comma, no newline"
  ) { (value, _) throws(GenconfError) in
    guard !value.unicodeScalars.contains("\n") else { throw .rejected("must be one line") }
    guard !value.unicodeScalars.contains(",") else {
      throw .rejected("domains must be separated by spaces, not commas")
    }
    guard value.unicodeScalars.count < 256 else {
      throw .rejected("must be shorter than 256 characters")
    }
    guard PythonText.wordCount(value) <= 6 else { throw .rejected("must have at most 6 domains") }
  }

  static let recoveryTimeout = GenconfRule(
    "a number followed by one of ns, us, ms, secs, mins, hrs, days, weeks"
  ) { (value, _) throws(GenconfError) in
    guard let parts = PythonText.numberAndUnit(value) else {
      throw .rejected("must be a number with a unit, but is \(value.excerpt)")
    }
    let dots = parts.number.count { $0 == "." }
    guard dots <= 1 else { throw .rejected("has more than one decimal point") }
    guard parts.number != "." else { throw .crash("\(value.excerpt) has no digits") }
    let number = PythonText.decimal(parts.number)
    guard number <= 18_446_744_073_709_551_616 else { throw .rejected("is too large") }
    guard ["ns", "us", "ms", "secs", "mins", "hrs", "days", "weeks"].contains(parts.unit) else {
      throw .rejected(
        "unknown unit \(parts.unit.excerpt): use ns, us, ms, secs, mins, hrs, days or weeks")
    }
  }

  static let frameOptions = GenconfRule("DENY, SAMEORIGIN or ALLOW-FROM with a URL") {
    (value, _) throws(GenconfError) in
    var text = value.unicodeScalars[...]
    if text.last == "\n" { text.removeLast() }
    let upper = String(text).uppercased()
    let from = "ALLOW-FROM"
    let rest = text.dropFirst(from.count)
    let isFrom =
      upper.hasPrefix(from) && (rest.first == " " || rest.first == "\t") && rest.count > 1
      && !rest.contains("\n")
    guard upper == "DENY" || upper == "SAMEORIGIN" || isFrom else {
      throw .rejected("must be DENY, SAMEORIGIN or ALLOW-FROM with a URL")
    }
  }

  static let storeModes = GenconfRule("a list of lww and set, each at most once, not empty") {
    (value, _) throws(GenconfError) in
    let loaded: PythonValue
    do throws(PythonJSON.ParseError) { loaded = try PythonJSON.load(value) } catch {
      throw .crash("\(value.excerpt) is not valid JSON")
    }
    guard case .list(let modes) = loaded else { throw .rejected("must be a list") }
    guard modes.allSatisfy({ $0 == .string("lww") || $0 == .string("set") }) else {
      throw .rejected("may contain only lww and set")
    }
    guard !modes.isEmpty else { throw .rejected("must not be empty") }
    guard Set(modes).count == modes.count else { throw .rejected("contains a mode twice") }
  }

  /// The rule for the private key of DC/OS's SSH installer.
  static let key = GenconfRule("an unencrypted key file not accessible by group or others") {
    (value, setting) throws(GenconfError) in
    guard !GenconfSpan.uncheckedKey.contains(setting.version) else { return }
    let finding = setting.contents.find(value)
    guard finding != .impossible else {
      throw .crash("the file name contains NUL or non-ASCII characters")
    }
    guard value == "genconf/ssh_key" || finding == .text else {
      throw .rejected("the file \(value.excerpt) does not exist")
    }
    guard setting.contents.hasUsableKey else {
      throw .rejected("the key must be unencrypted and not accessible by group or others")
    }
  }

  // MARK: Shared readers

  static func json(
    _ value: String, as what: String = "a list or a mapping"
  ) throws(GenconfError) -> PythonValue {
    do throws(PythonJSON.ParseError) { return try PythonJSON.load(value) } catch {
      switch error {
      case .malformed: throw .rejected("must be \(what), but is \(value.excerpt)")
      case .tooDeep: throw .crash("nested too deeply")
      }
    }
  }

  static func object(_ value: String) throws(GenconfError) -> PythonValue {
    let loaded = try json(value, as: "a mapping")
    guard case .dictionary = loaded else {
      throw .rejected("must be a mapping, but is \(loaded.kindName)")
    }
    return loaded
  }

  static func texts(_ value: String) throws(GenconfError) -> [String] {
    guard case .list(let items) = try json(value, as: "a list") else {
      throw .rejected("must be a list")
    }
    var texts: [String] = []
    for item in items {
      guard case .string(let text) = item else {
        throw .rejected("items must be strings, but one is \(item.kindName)")
      }
      texts.append(text)
    }
    return texts
  }
}

extension PythonText {
  /// Emulates Python's `float` for digits of any script, with at most one decimal point.
  static func decimal(_ text: String) -> Double {
    let plain = text.unicodeScalars.map { scalar in digit(scalar).map(String.init) ?? "." }.joined()
    if plain.hasPrefix(".") { return Double("0" + plain) ?? .infinity }
    if plain.hasSuffix(".") { return Double(plain + "0") ?? .infinity }
    return Double(plain) ?? .infinity
  }
}
