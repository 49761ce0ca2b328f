/// The readable text of a guest's serial console log.
package enum ConsoleLog {
  /// Returns the last nonblank lines, without escape sequences and control characters.
  package static func tail(of bytes: [UInt8], lines: Int) -> String {
    var plain: [UInt8] = []
    var rest = bytes[...]
    while let byte = rest.popFirst() {
      switch byte {
      case 0x1B: skipSequence(in: &rest)
      case 0x0D: plain.append(0x0A)
      case 0x09, 0x0A, 0x20...0x7E, 0x80...: plain.append(byte)
      default: break
      }
    }
    return plain.split(separator: 0x0A).filter { $0.contains { $0 > 0x20 } }
      .suffix(max(0, lines)).map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\n")
  }

  /// Skips the rest of an escape sequence after its ESC byte (ECMA-48, sections 5.3 to 5.6). A
  /// truncated sequence never consumes the following line.
  private static func skipSequence(in rest: inout ArraySlice<UInt8>) {
    switch rest.first.map(Unicode.Scalar.init) {
    case "[": rest = rest.dropFirst().drop { 0x20...0x3F ~= $0 }
    case "]", "P", "X", "^", "_":
      // A control string ends with a control character or with another escape sequence.
      rest = rest.drop { $0 >= 0x20 }
      return
    default: rest = rest.drop { 0x20...0x2F ~= $0 }
    }
    if let final = rest.first, 0x30...0x7E ~= final { rest.removeFirst() }
  }
}
