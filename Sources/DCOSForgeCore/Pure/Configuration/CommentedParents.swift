import ForgeModel

/// The search for settings that were uncommented while their section is still commented out. YAML
/// assigns such a line to the preceding section, where it is an error or, like `port`, means
/// something else.
enum CommentedParents {
  /// A line with a key or a list item, which `init` comments out with `#` in the first column.
  private struct Line {
    var number: Int
    var indent: Int
    var name: String
    var isCommented: Bool

    init?(_ text: Substring, number: Int) {
      self.number = number
      isCommented = text.hasPrefix("#")
      let rest = text.dropFirst(isCommented ? 1 : 0)
      indent = rest.prefix { $0 == " " }.count
      let word = rest.dropFirst(indent).prefix { $0 != " " }
      guard word == "-" || word.hasSuffix(":") && !word.hasPrefix("#") else { return nil }
      name = String(word.prefix { $0 != ":" })
    }
  }

  /// Adds an error for each setting in a commented-out section, replacing its line's other errors.
  static func explaining(_ findings: [Finding], in source: SourceText, file: String) -> [Finding] {
    var findings = findings
    var open: [Line] = []
    var remaining = ClusterFileDecoder.maximumFindings
    for (index, text) in source.lines.enumerated() where remaining > 0 {
      guard let line = Line(text, number: index + 1) else { continue }
      while let last = open.last, last.indent >= line.indent { open.removeLast() }
      defer { open.append(line) }
      guard !line.isCommented, open.count < 4, open.contains(where: \.isCommented),
        isSetting(open.map(\.name) + [line.name])
      else { continue }
      let count = findings.count
      findings.removeAll { $0.severity == .error && $0.position?.line == line.number }
      let parents = open.filter(\.isCommented).map { "\"\($0.name):\" in line \($0.number)" }
      let subject = line.name == "-" ? "this item" : "\"\(line.name)\""
      findings.append(
        Finding(
          id: "commented-parent", severity: findings.count < count ? .error : .warning,
          "\(subject) is below \(open.map(\.name).joined(separator: ".")), which is commented out",
          hint: "also uncomment \(parents.joined(separator: " and "))",
          at: SourcePosition(file: file, line: line.number, column: line.indent + 1)))
      remaining -= 1
    }
    return findings
  }

  private static func isSetting(_ path: [String]) -> Bool {
    var keys = ClusterFile.description
    var isList = false
    for name in path {
      guard let key = keys.first(where: { $0.name == name }) else { return name == "-" && isList }
      keys = key.children
      isList = key.isList
    }
    return true
  }
}
