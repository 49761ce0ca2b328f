import Foundation

@testable import ForgeTestBasics

enum SourceText {
  /// Returns the first capture group of each match in the Swift source files whose paths contain
  /// `part`. Before matching, comment lines are dropped, concatenated literals are joined, and each
  /// interpolation is replaced with `§`.
  static func matches(
    of pattern: String, in part: String = ".swift", keepingInterpolations: Bool = false
  ) throws -> Set<String> {
    let root = ProjectTree.root + "/Sources/"
    let edits = try [
      (#"(?m)^ *//.*"#, ""), (#""\s+\+ "|\\\n *"#, ""),
      (#"\\\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)"#, "§"),
    ].dropLast(keepingInterpolations ? 1 : 0).map { (try NSRegularExpression(pattern: $0.0), $0.1) }
    let wanted = try NSRegularExpression(pattern: pattern)
    var found: Set<String> = []
    for path in try FileManager.default.subpathsOfDirectory(atPath: root)
    where path.hasSuffix(".swift") && path.contains(part) {
      var text = try String(contentsOfFile: root + path, encoding: .utf8)
      var all: NSRange { NSRange(location: 0, length: text.utf16.count) }
      for (old, new) in edits {
        text = old.stringByReplacingMatches(in: text, range: all, withTemplate: new)
      }
      for match in wanted.matches(in: text, range: all) {
        if let range = Range(match.range(at: 1), in: text) { found.insert(String(text[range])) }
      }
    }
    return found
  }
}
