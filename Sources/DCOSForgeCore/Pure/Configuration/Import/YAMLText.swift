import ForgeModel

/// An editor of block-style YAML that preserves the other lines and comments. An edit that does not
/// fit the file's structure silently does nothing, so callers must parse the result to verify it.
package struct YAMLText: Sendable {
  private var lines: [String]

  package init(_ bytes: [UInt8]) {
    lines = bytes.split(separator: 0x0A, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
    if lines.last == "" { lines.removeLast() }
  }

  package var bytes: [UInt8] { lines.flatMap { Array($0.utf8) + [0x0A] } }

  /// Replaces or appends the lines of a top-level key. An empty text removes the key.
  package mutating func replace(_ key: String, with text: String) {
    let range = entry(key)?.lines ?? lines.count..<lines.count
    lines.replaceSubrange(range, with: YAMLText(Array(text.utf8)).lines.map(withMatchingLineEnding))
  }

  package mutating func set(_ key: String, in section: String, to text: String) {
    guard case .mapping(let pairs)? = entry(section)?.value.content,
      let value = pairs.last(where: { Self.name(of: $0) == key })?.value,
      case .scalar(let old, _) = value.content, lines.indices.contains(value.position.line - 1)
    else { return }
    let line = lines[value.position.line - 1]
    let rest = line.dropFirst(value.position.column - 1)
    lines[value.position.line - 1] =
      String(line[..<rest.startIndex]) + String(rest).replacing(old, with: text, maxReplacements: 1)
  }

  package mutating func append(_ items: [String], to key: String) {
    guard let entry = entry(key),
      let first = lines[entry.lines].first(where: { $0.drop { $0 == " " }.hasPrefix("-") })
    else { return }
    let indent = first.prefix { $0 == " " }
    lines.insert(
      contentsOf: items.map { withMatchingLineEnding("\(indent)- \($0)") },
      at: entry.lines.upperBound)
  }

  private func withMatchingLineEnding(_ line: String) -> String {
    lines.first?.utf8.last == 0x0D ? line + "\r" : line
  }

  /// Returns a top-level key's value and lines, without trailing comments and blank lines.
  private func entry(_ key: String) -> (lines: Range<Int>, value: YAMLNode)? {
    guard case .mapping(let pairs)? = YAMLReader().read(bytes, file: "").documents.first?.content,
      let index = pairs.lastIndex(where: { Self.name(of: $0) == key })
    else { return nil }
    let start = pairs[index].key.position.line - 1
    var end = index + 1 < pairs.count ? pairs[index + 1].key.position.line - 1 : lines.count
    guard start < end, end <= lines.count else { return nil }
    while end > start + 1, case let line = lines[end - 1],
      line.hasPrefix("#") || line.allSatisfy(\.isWhitespace)
    {
      end -= 1
    }
    return (start..<end, pairs[index].value)
  }

  private static func name(of pair: YAMLPair) -> String? {
    if case .scalar(let name, _) = pair.key.content { name } else { nil }
  }
}
