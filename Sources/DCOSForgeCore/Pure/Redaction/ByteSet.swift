/// A set of ASCII characters.
struct ByteSet: Sendable {
  private var low: UInt64 = 0
  private var high: UInt64 = 0

  init(_ characters: String) {
    for byte in characters.utf8 {
      if byte < 64 { low |= 1 << UInt64(byte) } else { high |= 1 << UInt64(byte & 63) }
    }
  }

  func contains(_ byte: UInt8) -> Bool {
    if byte < 64 { return (low &>> UInt64(byte)) & 1 == 1 }
    return byte < 128 && (high &>> UInt64(byte & 63)) & 1 == 1
  }

  func end(in bytes: [UInt8], _ range: Range<Int>) -> Int {
    var index = range.lowerBound
    while index < range.upperBound, contains(bytes[index]) { index += 1 }
    return index
  }

  static let digits = "0123456789"
  static let letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
}

extension UInt8 {
  var lowered: UInt8 { self &- 0x41 < 26 ? self | 0x20 : self }
  var isLetter: Bool { (self | 0x20) &- 0x61 < 26 }
  var isLowercaseLetter: Bool { self &- 0x61 < 26 }
  var isUppercaseLetter: Bool { self &- 0x41 < 26 }
  var isDigit: Bool { self &- 0x30 < 10 }
}

extension UInt8 {
  var isQuote: Bool { self == 0x22 || self == 0x27 }
}

extension ArraySlice<UInt8> {
  var looksLikeBase64: Bool {
    let small = count(where: \.isLowercaseLetter)
    return small > 0 && 3 * (count - small) >= count
  }
}
