/// How long lines and functions may be.
enum LengthRules {
  static let columnLimit = 100
  static let functionLimit = 70

  /// A URL that alone is longer than a line cannot be broken.
  static func columns(_ repository: Repository) -> [TidyFinding] {
    repository.files.filter(hasColumns).flatMap { file in
      file.lines.enumerated().compactMap { index, line in
        guard line.utf8.count > columnLimit, line.count > columnLimit,
          !line.split(separator: " ").contains(where: isLongURL)
        else { return nil }
        return TidyFinding(path: file.path, line: index + 1, message: "\(line.count) columns")
      }
    }
  }

  /// All but pages and YAML, whose tables and values cannot be broken, and templates (`.in`) of
  /// what DC/OS itself prints.
  private static func hasColumns(_ file: SourceFile) -> Bool {
    ![".md", ".yaml", ".in"].contains { file.path.hasSuffix($0) }
  }

  private static func isLongURL(_ word: Substring) -> Bool {
    word.utf8.count > columnLimit - 10 && word.contains("://")
  }

  /// Closures inside a function count, and so do its signature and its closing brace.
  static func functions(_ repository: Repository) -> [TidyFinding] {
    repository.files.flatMap { file in
      (file.isSwift ? functions(of: file) : shellFunctions(of: file))
        .filter { $0.lines.count > functionLimit }.map { name, lines in
          TidyFinding(
            path: file.path, line: lines.lowerBound, message: "\(name): \(lines.count) lines")
        }
    }
  }

  private typealias Function = (name: String, lines: ClosedRange<Int>)

  private static func functions(of file: SourceFile) -> [Function] {
    file.declarations.compactMap { declaration in
      guard !declaration.keyword.isType, let last = declaration.lastLine else { return nil }
      return (declaration.name, declaration.line...last)
    }
  }

  /// From `name() {` to `}`, both at the beginning of their lines.
  private static func shellFunctions(of file: SourceFile) -> [Function] {
    guard file.holds("() {") else { return [] }
    var found: [Function] = []
    var open: (name: String, line: Int)?
    for (index, line) in file.lines.enumerated() {
      if line == "}", let (name, first) = open {
        found.append((name, first...(index + 1)))
        open = nil
      } else if let head = line.firstRange(of: "() {"), line.last != "}",
        line[..<head.lowerBound].allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" })
      {
        open = (String(line[..<head.lowerBound]), index + 1)
      }
    }
    return found
  }
}
