/// A check that a SQL or JSON dump, which has no checksum of its own, is not truncated.
package struct TextDump {
  /// The check for the output of `cockroach dump`.
  package static var sql: Self { Self(opening: "CREATE ", closing: UInt8(ascii: ";")) }
  package static var json: Self { Self(opening: "{", closing: UInt8(ascii: "}")) }

  private let opening: String
  private let closing: UInt8
  private var head: [UInt8] = []
  private var last: UInt8 = 0
  private var depth = 0
  private var isQuoted = false
  private var isEscaped = false

  private init(opening: String, closing: UInt8) {
    self.opening = opening
    self.closing = closing
  }

  package mutating func read(_ piece: ArraySlice<UInt8>) {
    head += piece.prefix(opening.utf8.count - head.count)
    last = piece.last { !" \r\n".utf8.contains($0) } ?? last
    guard opening == "{" else { return }
    for byte in piece {
      switch Unicode.Scalar(byte) {
      case _ where isEscaped: isEscaped = false
      case "\\": isEscaped = true
      case "\"": isQuoted.toggle()
      case "{" where !isQuoted: depth += 1
      case "}" where !isQuoted: depth -= 1
      default: break
      }
    }
  }

  package func integrity(as name: String) -> FileIntegrity {
    guard opening.utf8.starts(with: head) || head.isBlank else { return .unknownFormat }
    guard !head.isBlank else { return .damaged("\(name) is empty") }
    return last == closing && depth == 0 ? .intact : .damaged("\(name) is truncated")
  }
}
