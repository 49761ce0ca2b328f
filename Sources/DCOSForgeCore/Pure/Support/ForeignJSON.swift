package import FoundationEssentials

/// A decoder for untrusted JSON that rejects too deep or too large a document before parsing it.
package enum ForeignJSON {
  /// The maximum nesting depth. The output of the nodes' tools has about ten levels.
  package static let depthLimit = 100
  /// The default limit on a document's values. Even a short one takes up to 100 bytes of memory.
  package static let valueLimit = 300_000
  /// The limit on values in a document of up to 64 MB. Real ones average one value per 16 bytes.
  package static let largeValueLimit = 8_000_000

  package static func decode<Value: Decodable>(
    _ type: Value.Type, from text: Data, valueLimit: Int = valueLimit
  ) throws -> Value {
    guard isReadable(text.span, valueLimit) else {
      throw DecodingError.dataCorrupted(
        .init(codingPath: [], debugDescription: "the JSON is too deep or has too many values"))
    }
    return try JSONDecoder().decode(type, from: text)
  }

  private static func isReadable(_ text: Span<UInt8>, _ valueLimit: Int) -> Bool {
    var depth = 0
    var values = 0
    var isInString = false
    var isEscaped = false
    for index in text.indices {
      let byte = text[index]
      if isInString {
        if isEscaped {
          isEscaped = false
        } else if byte == UInt8(ascii: "\\") {
          isEscaped = true
        } else if byte == UInt8(ascii: "\"") {
          isInString = false
        }
        continue
      }
      switch byte {
      case UInt8(ascii: "\""): isInString = true
      case UInt8(ascii: "["), UInt8(ascii: "{"):
        depth += 1
        values += 1
      case UInt8(ascii: "]"), UInt8(ascii: "}"): depth -= 1
      case UInt8(ascii: ","): values += 1
      default: continue
      }
      if depth > depthLimit || values > valueLimit { return false }
    }
    return true
  }
}
