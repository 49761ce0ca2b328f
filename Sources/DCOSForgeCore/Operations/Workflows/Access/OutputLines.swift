package import ForgeModel
internal import Glibc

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
  package var prefixed: [UInt8] { prefixing(bytes[...], skipsFirst: continuesLine) }

  /// Complete lines, each with the node's name, so that the output of another node can follow.
  package var completed: [UInt8] {
    let lines = bytes.dropFirst(continuesLine && bytes.first == 0x0A ? 1 : 0)
    var result = prefixing(lines, skipsFirst: false)
    if bytes.last != 0x0A { result.append(0x0A) }
    return result
  }

  /// Copies through pointers, because appending to an array costs more than receiving a line.
  private func prefixing(_ lines: ArraySlice<UInt8>, skipsFirst: Bool) -> [UInt8] {
    let prefix = Array("\(node): ".utf8)
    return unsafe lines.withUnsafeBytes { source in
      let room = unsafe source.count + (Self.newlines(in: source) + 1) * prefix.count
      return unsafe [UInt8](unsafeUninitializedCapacity: room) { result, count in
        guard let target = result.baseAddress, var line = source.baseAddress else { return }
        let end = unsafe line + source.count
        while unsafe line < end {
          if count > 0 || !skipsFirst {
            unsafe memcpy(target + count, prefix, prefix.count)
            count += prefix.count
          }
          let newline = unsafe UnsafeRawPointer(memchr(line, 0x0A, end - line))
          let length = unsafe (newline.map { unsafe $0 + 1 } ?? end) - line
          unsafe memcpy(target + count, line, length)
          count += length
          unsafe line += length
        }
      }
    }
  }

  /// Counts without a branch or an overflow check, so that the compiler uses vector instructions.
  private static func newlines(in bytes: UnsafeRawBufferPointer) -> Int {
    unsafe bytes.reduce(0) { $0 &+ ($1 == 0x0A ? 1 : 0) }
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
