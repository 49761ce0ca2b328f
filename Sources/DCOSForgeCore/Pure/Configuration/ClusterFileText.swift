package import ForgeSupport

/// A cluster file as YAML text, for `init` and `config show`.
package enum ClusterFileText {
  static let width = 100

  /// Returns a template that shows every key with a comment. A line that starts with `#` directly
  /// followed by a key or by two spaces is a commented-out setting, with its default or an example.
  static func commented(_ keys: [KeyDescription]) -> String {
    let head = """
      # A DC/OS cluster on libvirt. Every key except version is optional.
      # A commented-out key shows its default or an example: remove the leading "#" to \
      set it,
      # and that of its section.
      # "dcosforge validate" checks this file, "dcosforge config show" prints it with all defaults.

      """
    return head + keys.map { section($0) }.joined()
  }

  private static func section(_ key: KeyDescription) -> String {
    let lines = entry(key, indent: "")
    return "\n" + (key.children.isEmpty ? "" : "# \(key.summary).\n")
      + lines.joined(separator: "\n") + "\n"
  }

  private static func entry(_ key: KeyDescription, indent: String) -> [String] {
    let marker = key.isMinor ? "#" : ""
    if key.isList {
      var value = key.value
      if key.isMinor { value = key.example }
      guard case .array(let items) = value else { return [] }
      return ["\(marker)\(indent)\(key.name):"]
        + items.map { "\(marker)\(indent)  - \(flow($0))" }
    }
    if !key.children.isEmpty {
      return ["\(marker)\(indent)\(key.name):"]
        + key.children.flatMap { entry($0, indent: indent + "  ") }
    }
    // An example is shown for a key that has no default, or whose default is an empty list.
    var value = key.value
    if value == nil || value == .array([]) { value = key.example }
    let line = "\(marker)\(indent)\(key.name): \(value.map(flow) ?? "")"
    let comment = "# \(key.summary)"
    let padded = line.padded(to: 40) + "  " + comment
    if padded.count <= width { return [padded] }
    let short = line + "  " + comment
    return short.count <= width ? [short] : ["\(marker)\(indent)\(comment)", line]
  }

  /// Formats settings as YAML that parses back to the same cluster.
  package static func yaml(_ settings: JSONValue) -> String {
    lines(settings, indent: "").joined(separator: "\n") + "\n"
  }

  private static func lines(_ object: JSONValue, indent: String) -> [String] {
    object.members.flatMap { member -> [String] in
      let head = "\(indent)\(member.name):"
      switch member.value {
      case .object: return [head] + lines(member.value, indent: indent + "  ")
      case .array(let items) where items.contains(where: { !$0.members.isEmpty }):
        return [head] + items.map { "\(indent)  - \(flow($0))" }
      default: return ["\(head) \(flow(member.value))"]
      }
    }
  }

  static func flow(_ value: JSONValue) -> String {
    switch value {
    case .string(let text): scalar(text)
    case .integer(let number): String(number)
    case .number(let number): String(number)
    case .null: "null"
    case .boolean(let truth): String(truth)
    case .array(let items): "[" + items.map(flow).joined(separator: ", ") + "]"
    case .object(let members):
      "{" + members.map { "\($0.name): \(flow($0.value))" }.joined(separator: ", ") + "}"
    }
  }

  /// Formats a string plainly if every YAML parser would read it as a string, and else in quotes.
  private static func scalar(_ text: String) -> String {
    let escaped = text.replacing("${", with: "$${")
    let words = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"]
    let isPlain =
      text.utf8.first.map { isAlphanumeric($0) || $0 == UInt8(ascii: "/") } == true
      && text.utf8.allSatisfy { isAlphanumeric($0) || "._/+@:-".utf8.contains($0) }
      && !text.hasSuffix(":") && Double(text) == nil && !words.contains(text.lowercased())
      && (!text.contains(":") || text.contains(where: \.isLetter))
    return isPlain ? text : quoted(escaped)
  }

  private static func isAlphanumeric(_ byte: UInt8) -> Bool {
    (0x30...0x39).contains(byte) || (0x41...0x5A).contains(byte) || (0x61...0x7A).contains(byte)
  }

  /// Quotes a string as JSON, which is always a valid double-quoted YAML scalar.
  private static func quoted(_ text: String) -> String { (try? text.lineJSON()) ?? "\"\"" }
}
