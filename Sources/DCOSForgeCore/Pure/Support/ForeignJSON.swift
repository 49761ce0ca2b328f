package import FoundationEssentials

/// This decodes untrusted JSON, and rejects a document that is too deeply nested or has too many
/// values before parsing it.
package enum ForeignJSON {
  /// Arrays and objects may be nested this deeply. The output of the nodes' tools has about ten
  /// levels.
  package static let depthLimit = 100
  /// A document may have this many values by default. Decoding takes up to 100 bytes of memory per
  /// value, however short the value is.
  package static let valueLimit = 300_000
  /// This limit on the number of JSON values suits a document of up to 64 MB. Real documents have
  /// one value for every 16 bytes.
  package static let largeValueLimit = 8_000_000

  /// Throws `DecodingError` if the JSON is invalid or exceeds a limit.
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
