package import ForgeModel

/// A part of a remote command's output. It ends at the end of a line, unless that line is very long
/// or the last.
package struct OutputLines: Sendable {
  package var node: NodeName
  package var isError: Bool
  /// The bytes as the command wrote them.
  package var bytes: [UInt8]
  /// Whether the first line began in an earlier part.
  var continuesLine = false

  /// The bytes with the node's name before each line, and no other change.
  package var prefixed: [UInt8] {
    let prefix = Array("\(node): ".utf8)
    var result = continuesLine ? [] : prefix
    var rest = bytes[...]
    while let end = rest.dropLast().firstIndex(of: 0x0A) {
      result += rest[...end]
      result += prefix
      rest = rest[(end + 1)...]
    }
    return result + rest
  }

  /// Returns complete lines, each with the node's name and as `filter` returns it, so that the
  /// output of another node can follow.
  package func completed(filter: (ArraySlice<UInt8>) -> ArraySlice<UInt8> = { $0 }) -> [UInt8] {
    let prefix = Array("\(node): ".utf8)
    let lines = bytes.split(separator: 0x0A, omittingEmptySubsequences: false)
      .dropFirst(continuesLine && bytes.first == 0x0A ? 1 : 0).dropLast(bytes.last == 0x0A ? 1 : 0)
    return lines.reduce(into: []) { result, line in
      result += prefix
      result += filter(line)
      result.append(0x0A)
    }
  }
}

extension OutputLines {
  /// A buffer for one stream of one node, which holds back an unfinished line.
  struct Buffer {
    /// The length from which an unfinished line is passed on.
    static let limit = 1 << 20

    private var held: OutputLines

    init(node: NodeName, isError: Bool) {
      held = OutputLines(node: node, isError: isError, bytes: [])
    }

    mutating func take(_ bytes: [UInt8]) -> OutputLines? {
      guard let last = bytes.lastIndex(of: 0x0A) else {
        held.bytes += bytes
        return held.bytes.count < Self.limit ? nil : flush()
      }
      held.bytes += bytes[...last]
      defer { held.bytes += bytes[(last + 1)...] }
      return flush()
    }

    mutating func flush() -> OutputLines? {
      guard let last = held.bytes.last else { return nil }
      defer { (held.bytes, held.continuesLine) = ([], last != 0x0A) }
      return held
    }
  }
}
