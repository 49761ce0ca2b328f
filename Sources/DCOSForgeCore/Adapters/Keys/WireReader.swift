import ForgeSupport

/// A reader of the SSH data types of RFC 4251 section 5, which returns nil past the end.
package struct WireReader {
  private let bytes: ArraySlice<UInt8>
  private var position: Int

  package init(_ bytes: ArraySlice<UInt8>) {
    self.bytes = bytes
    self.position = bytes.startIndex
  }

  init(_ bytes: [UInt8]) { self.init(bytes[...]) }

  var remaining: Int { bytes.endIndex - position }

  package mutating func take(_ count: Int) -> ArraySlice<UInt8>? {
    guard count >= 0, count <= remaining else { return nil }
    defer { position += count }
    return bytes[position..<position + count]
  }

  package mutating func uint32() -> UInt32? { take(4).map { UInt32($0.bigEndianNumber) } }

  mutating func string() -> ArraySlice<UInt8>? {
    guard let count = uint32() else { return nil }
    return take(Int(count))
  }

  mutating func text() -> String? {
    string().map { String(decoding: $0, as: UTF8.self) }
  }

  package mutating func nameList() -> [String]? {
    text().map { $0.split(separator: ",").map(String.init) }
  }
}

extension [UInt8] {
  package mutating func appendWire(_ number: UInt32) {
    for shift in [24, 16, 8, 0] as [UInt32] { append(UInt8(truncatingIfNeeded: number >> shift)) }
  }

  package mutating func appendWire(string: some Collection<UInt8>) {
    appendWire(UInt32(string.count))
    append(contentsOf: string)
  }
}
