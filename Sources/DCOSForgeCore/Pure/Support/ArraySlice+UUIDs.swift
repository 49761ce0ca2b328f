extension ArraySlice<UInt8> {
  private static let uuidLength = 36

  /// The UUIDs in the form that Java prints: 8-4-4-4-12 hexadecimal digits in lower case.
  package var uuids: [String] {
    let bytes = span
    var found: [String] = []
    for start in 0..<Swift.max(0, count - Self.uuidLength + 1)
    where bytes[start + 8] == UInt8(ascii: "-") && Self.isUUID(bytes, at: start) {
      found.append(String(decoding: dropFirst(start).prefix(Self.uuidLength), as: UTF8.self))
    }
    return found
  }

  private static func isUUID(_ bytes: Span<UInt8>, at start: Int) -> Bool {
    for offset in 0..<uuidLength {
      let isDash = offset == 8 || offset == 13 || offset == 18 || offset == 23
      switch Unicode.Scalar(bytes[start + offset]) {
      case "-": if !isDash { return false }
      case "0"..."9", "a"..."f": if isDash { return false }
      default: return false
      }
    }
    return true
  }
}
