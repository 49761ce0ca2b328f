import FoundationEssentials

@testable import ForgeTestBasics

/// One violation of a source code rule.
struct TidyFinding: Hashable, CustomStringConvertible {
  var path: String
  var line: Int
  var message: String

  var description: String { "\(path):\(line): \(message)" }
}

struct SourceFile: Sendable {
  /// The path from the repository root.
  let path: String
  let lines: [Substring]
  /// The Swift tokens, or none for a file in another language.
  let tokens: [Token]
  /// The indices of each word in `tokens`.
  let words: [String: [Int]]
  let declarations: [Declaration]

  init(path: String, text: String) {
    self.path = path
    lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      .map(Substring.init)
    tokens = path.hasSuffix(".swift") ? SwiftLexer.tokens(of: text) : []
    var words: [String: [Int]] = [:]
    for (index, token) in tokens.enumerated() where token.kind == .word {
      words[token.text, default: []].append(index)
    }
    self.words = words
    declarations = DeclarationFinder.declarations(in: tokens)
  }

  var isSwift: Bool { path.hasSuffix(".swift") }

  /// The directory of the file's module, or an empty string outside `Sources`.
  var directory: String {
    let parts = path.split(separator: "/").map(String.init)
    guard parts.count > 2, parts[0] == "Sources" else { return "" }
    return parts[1] == "DCOSForgeCore" && parts.count > 4 ? parts[3] : parts[1]
  }

  func isUnder(_ directory: String) -> Bool { path.hasPrefix(directory + "/") }

  /// Returns the index of the first token of each occurrence of `code`. Tokens must be separated by
  /// whitespace exactly where they are in `code`.
  func matches(of code: String) -> [Int] {
    let pattern = SwiftLexer.tokens(of: code)
    guard let anchor = pattern.firstIndex(where: { $0.kind == .word }) else { return [] }
    return (words[pattern[anchor].text] ?? []).map { $0 - anchor }.filter { start in
      guard start >= 0, start + pattern.count <= tokens.count else { return false }
      return pattern.indices.allSatisfy {
        tokens[start + $0].matches(pattern[$0], spaced: $0 > 0)
      }
    }
  }
}

/// The files that the source code rules check.
struct Repository: Sendable {
  /// The checked files, sorted by path.
  let files: [SourceFile]
  /// The paths of every file and directory, including those that no rule reads.
  let paths: Set<String>

  init(_ texts: [String: String]) {
    files = texts.sorted { $0.key < $1.key }.map { SourceFile(path: $0.key, text: $0.value) }
    paths = Set(texts.keys)
  }

  private init(files: [SourceFile], paths: Set<String>) {
    self.files = files
    self.paths = paths
  }

  func swift(under directory: String) -> [SourceFile] {
    files.filter { $0.isSwift && $0.isUnder(directory) }
  }

  /// The project's own checkout.
  static let here: Result<Repository, any Error> = Result {
    let root = ProjectTree.root
    let manager = FileManager.default
    var paths: Set<String> = []
    for entry in try manager.contentsOfDirectory(atPath: root) where !isSkipped(entry) {
      paths.insert(entry)
      guard let inside = try? manager.subpathsOfDirectory(atPath: root + "/" + entry) else {
        continue
      }
      paths.formUnion(inside.map { entry + "/" + $0 })
    }
    let directories = Set(paths.map { $0.split(separator: "/").dropLast().joined(separator: "/") })
    let files = try paths.subtracting(directories).sorted().filter(isRead).map {
      SourceFile(path: $0, text: try String(contentsOfFile: root + "/" + $0, encoding: .utf8))
    }
    return Repository(files: files, paths: paths)
  }

  /// Returns whether a top-level entry is generated, as all hidden ones but `.ci` are.
  private static func isSkipped(_ entry: String) -> Bool {
    entry.hasPrefix(".") && entry != ".ci"
  }

  private static func isRead(_ path: String) -> Bool {
    path.hasSuffix(".swift") || path.hasSuffix(".md")
  }
}
