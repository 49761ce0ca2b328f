/// The rule against declarations that no code in `Sources` uses. It compares only names, so
/// everything that it reports is unused, but it can miss some.
enum UnusedRule {
  /// The names that only the compiler or a library uses, each with its user.
  static let usedElsewhere = [
    "callAsFunction": "the compiler", "appendInterpolation": "the compiler",
    "checkIsolated": "the concurrency runtime", "intValue": "CodingKey",
    "unownedExecutor": "the concurrency runtime", "validate": "ArgumentParser",
    "defaultCompletionKind": "ArgumentParser", "defaultValueDescription": "ArgumentParser",
    "color": "ArgumentParser, which accepts the flag", "noColor": "Console, before parsing",
  ]

  static func findings(_ repository: Repository) -> [TidyFinding] {
    let unused = unusedInSources(repository)
    let tests = used(unused.keys, in: repository.swift(under: "Tests"))
    let inTests = unused.filter { tests.contains($0.key) }
    let nowhere = unused.filter { !tests.contains($0.key) }
    let unneededExceptions = usedElsewhere.filter { unused[$0.key] == nil }
    let found =
      nowhere.filter { usedElsewhere[$0.key] == nil }.flatMap(\.value)
      + inTests.filter { usedElsewhere[$0.key] == nil }.flatMap(\.value).map {
        TidyFinding(path: $0.path, line: $0.line, message: "\($0.message) outside Tests")
      }
      + unneededExceptions.map {
        TidyFinding(path: "Sources", line: 1, message: "\($0.key) needs no exception: \($0.value)")
      }
    return found.sorted { $0.description < $1.description }
  }

  private static func unusedInSources(_ repository: Repository) -> [String: [TidyFinding]] {
    let files = repository.swift(under: "Sources")
    var found: [String: [TidyFinding]] = [:]
    for file in files {
      for declaration in file.declarations where isChecked(declaration, in: file) {
        found[declaration.name, default: []].append(
          TidyFinding(
            path: file.path, line: declaration.line,
            message: "\(declaration.keyword.rawValue) \(declaration.name) is unused"))
      }
    }
    let used = used(found.keys, in: files)
    return found.filter { !used.contains($0.key) }
  }

  /// Returns the names that the files use outside declarations of the same name.
  private static func used(_ names: some Collection<String>, in files: [SourceFile]) -> Set<String>
  {
    let names = Set(names)
    var used: Set<String> = []
    for file in files {
      let own = Dictionary(grouping: file.declarations.filter(hasName), by: \.name)
      for (name, places) in file.words where names.contains(name) && !used.contains(name) {
        let own = own[name] ?? []
        let isUsed = places.contains { place in
          !own.contains { $0.nameToken == place || $0.body.contains(place) }
            && isUse(place, in: file.tokens)
        }
        if isUsed { used.insert(name) }
      }
    }
    return used
  }

  /// Returns false for an argument label and for both sides of `self.name = name`, so that a
  /// property that is only written counts as unused.
  private static func isUse(_ place: Int, in tokens: [Token]) -> Bool {
    func text(_ distance: Int) -> String {
      tokens.indices.contains(place + distance) ? tokens[place + distance].text : ""
    }
    let isLabel = text(1) == ":" && ["(", ","].contains(text(-1))
    let isWritten = text(-1) == "." && text(-2) == "self" && text(1) == "=" && text(2) != "="
    let isCopied = text(-1) == "=" && text(-2) == tokens[place].text
    return !isLabel && !isWritten && !isCopied
  }

  private static func hasName(_ declaration: Declaration) -> Bool {
    ![.`init`, .deinit, .subscript].contains(declaration.keyword)
  }

  private static func isChecked(_ declaration: Declaration, in file: SourceFile) -> Bool {
    guard hasName(declaration), declaration.keyword != .extension, declaration.owner != .code,
      declaration.name.first.map({ $0.isLetter || $0 == "_" }) == true
    else { return false }
    guard case .type(let type) = declaration.owner else { return true }
    let head = file.declarations[type].head(in: file.tokens)
    switch declaration.keyword {
    case .case: return head.isDisjoint(with: typesThatProduceCases)
    case .var, .let: return head.isDisjoint(with: ["Encodable", "Decodable", "Codable"])
    default: return true
    }
  }

  /// The raw types and protocols with which an enum can produce cases that no code names.
  private static let typesThatProduceCases: Set<String> = [
    "String", "Int", "Int32", "UInt8", "UInt32", "CodingKey", "CaseIterable",
  ]
}
