import Algorithms
import ForgeModel
import ForgeSupport

/// The parser of the INI format, following Ansible's plugins/inventory/ini.py.
extension InventoryReader {
  private enum Section: String {
    case hosts, vars, children
  }

  private var statements: [(line: Int, text: Substring)] {
    source.lines.enumerated().compactMap { index, written -> (line: Int, text: Substring)? in
      let text = written.trimming(while: \.isWhitespace)
      guard let first = text.first, first != "#", first != ";" else { return nil }
      return (line: index + 1, text: text)
    }
  }

  /// Whether the first statement looks like YAML or JSON. No INI host pattern ends in a colon.
  var isYAML: Bool {
    guard let text = statements.first?.text else { return false }
    let word = text.prefix { !$0.isWhitespace }
    return word.hasSuffix(":") || ["---", "{", "%YAML"].contains { word.hasPrefix($0) }
  }

  mutating func readINI() throws(ForgeError) {
    var group = "ungrouped"
    var section = Section.hosts
    var defined: Set<String> = ["all", "ungrouped"]
    var mentioned: [(name: String, line: Int)] = []
    for (line, text) in statements {
      let code = text.prefix { $0 != "#" }.trimming(while: \.isWhitespace)
      if code.hasPrefix("["), code.hasSuffix("]") {
        (group, section) = try header(code.dropFirst().dropLast(), line: line)
        if section == .vars { mentioned.append((group, line)) } else { defined.insert(group) }
        continue
      }
      switch section {
      case .hosts:
        let fields = try words(of: text, line: line)
        var variables: [String: Setting] = [:]
        for field in fields.dropFirst() {
          let (name, value) = try assignment(field[...], line: line)
          if shouldRead(name, line: line) { variables[name] = Setting(text: value, line: line) }
        }
        try add(pattern: fields.first ?? "", to: group, variables, line: line)
      case .vars:
        let (name, value) = try assignment(text, line: line)
        guard shouldRead(name, line: line) else { continue }
        let unquoted = try words(of: value[...], line: line).joined(separator: " ")
        groupVariables[group, default: [:]][name] = Setting(text: unquoted, line: line)
      case .children:
        parents[String(code), default: []].append((group, line))
        mentioned.append((String(code), line))
      }
    }
    if let unknown = mentioned.first(where: { !defined.contains($0.name) }) {
      throw fault("undefined group", line: unknown.line, "correct its name, or add its section")
    }
  }

  private func header(_ text: Substring, line: Int) throws(ForgeError) -> (String, Section) {
    let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    guard let section = Section(rawValue: parts.count == 2 ? String(parts[1]) : "hosts"),
      !parts[0].isEmpty,
      text.unicodeScalars.allSatisfy({ $0 != " " && SavedText.name(of: $0) == nil })
    else {
      throw fault(
        "invalid section header", line: line,
        "use [GROUP], [GROUP:vars] or [GROUP:children], without spaces")
    }
    return (String(parts[0]), section)
  }

  private func assignment(_ text: Substring, line: Int) throws(ForgeError) -> (String, String) {
    guard let sign = text.firstIndex(of: "="), sign != text.startIndex else {
      throw fault(
        "expected NAME=VALUE", line: line,
        "put one host on each line, quote values with spaces, and start comments with #")
    }
    return (text[..<sign].trimmed, String(text[sign...].dropFirst()))
  }

  /// Splits the text into words as a shell does, but keeps the backslash in a name like `CORP\jo`.
  private func words(of text: Substring, line: Int) throws(ForgeError) -> [String] {
    var found = [""]
    var quote: Character?
    var rest = text
    while let character = rest.popFirst() {
      if character == "\\", let escaped = rest.first,
        escaped == "\\" || quote != "'" && "\"'# ".contains(escaped)
      {
        rest.removeFirst()
        found[found.count - 1].append(escaped)
      } else if character == quote {
        quote = nil
      } else if quote == nil, character == "\"" || character == "'" {
        quote = character
      } else if quote == nil, character == "#" {
        break
      } else if quote == nil, character.isWhitespace {
        found.append("")
      } else {
        found[found.count - 1].append(character)
      }
    }
    guard quote == nil else { throw fault("unclosed quote", line: line, "add the closing quote") }
    return found.filter { !$0.isEmpty }
  }
}
