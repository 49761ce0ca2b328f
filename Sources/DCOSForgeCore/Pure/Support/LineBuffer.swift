/// A buffer that splits a stream of bytes into lines as they arrive.
package struct LineBuffer {
  /// The most bytes of an unfinished line that are buffered. A longer line is returned in pieces.
  package static let limit = 64 * 1024

  private var rest: [UInt8] = []

  package init() {}

  /// Appends the bytes, and returns the completed lines without their line endings.
  package mutating func take(_ bytes: [UInt8]) -> [[UInt8]] {
    var lines: [[UInt8]] = []
    var start = bytes.startIndex
    while let end = bytes[start...].firstIndex(of: 0x0A) {
      lines.append(Self.line(rest + bytes[start..<end]))
      rest = []
      start = end + 1
    }
    rest += bytes[start...]
    start = 0
    while rest.count - start >= Self.limit {
      lines.append(Array(rest[start..<start + Self.limit]))
      start += Self.limit
    }
    rest.removeFirst(start)
    return lines
  }

  package mutating func end() -> [UInt8]? {
    defer { rest = [] }
    return rest.isEmpty ? nil : Self.line(rest)
  }

  /// Removes the trailing carriage return that a program on a terminal prints.
  private static func line(_ bytes: [UInt8]) -> [UInt8] {
    bytes.last == 0x0D ? Array(bytes.dropLast()) : bytes
  }
}
