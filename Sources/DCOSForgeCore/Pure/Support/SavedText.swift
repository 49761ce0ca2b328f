/// Checks for the encodings and invisible characters that editors and web pages put into text.
package enum SavedText {
  package static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

  /// Returns `UTF-16` or `UTF-32` if the bytes appear to have that encoding.
  package static func foreignEncoding(of bytes: [UInt8]) -> String? {
    if bytes.starts(with: [0xFF, 0xFE, 0, 0]) || bytes.starts(with: [0, 0, 0xFE, 0xFF]) {
      return "UTF-32"
    }
    let zeros = bytes.prefix(4).map { $0 == 0 }
    let isWide =
      bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
      || zeros == [false, true, false, true] || zeros == [true, false, true, false]
    return isWide ? "UTF-16" : nil
  }

  /// Describes a character if it is invisible or looks like an ASCII character.
  package static func name(of scalar: Unicode.Scalar) -> String? {
    let name: String? =
      switch scalar.value {
      case 0x09: "a tab"
      case 0xFEFF: "a byte order mark"
      case 0xA0, 0x2007, 0x202F: "a no-break space"
      case 0xAD, 0x200B...0x200F, 0x202A...0x202E, 0x2060...0x2069: "a zero-width character"
      case 0x2000...0x200A, 0x205F, 0x3000: "a Unicode space"
      case 0x2018...0x201F: "a typographic quote"
      case 0x2010...0x2015, 0x2212: "a typographic dash"
      case 0xFF01...0xFF5E: "a full-width character"
      default: nil
      }
    return name.map { scalar.isASCII ? $0 : "\($0) (\(code(of: scalar)))" }
  }

  /// Describes the non-ASCII character at a byte offset, for use in an error message.
  package static func character(at offset: Int, of bytes: [UInt8]) -> String {
    let scalar = String(decoding: bytes[offset...].prefix(4), as: UTF8.self).unicodeScalars.first
    guard let scalar, scalar != "\u{FFFD}" else {
      return "a non-ASCII byte, in an encoding such as Windows-1252"
    }
    return name(of: scalar) ?? "a non-ASCII character (\(code(of: scalar)))"
  }

  private static func code(of scalar: Unicode.Scalar) -> String {
    "U+" + scalar.value.zeroPadded(to: 4, radix: 16).uppercased()
  }
}

extension Unicode.Scalar {
  /// Whether the character is outside ASCII and is invisible or displayed as a space.
  package var isInvisibleOrSpace: Bool {
    !isASCII && (properties.isWhitespace || properties.generalCategory == .format)
  }
}
