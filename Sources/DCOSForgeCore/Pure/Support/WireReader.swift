/// A reader of the SSH data types of RFC 4251 section 5, which returns nil past the end.
package struct WireReader {
  private var rest: ArraySlice<UInt8>

  package init(_ bytes: some Sequence<UInt8>) { rest = Array(bytes)[...] }

  package var remaining: Int { rest.count }

  package mutating func take(_ count: Int) -> ArraySlice<UInt8>? {
    guard count >= 0, count <= remaining else { return nil }
    defer { rest = rest.dropFirst(count) }
    return rest.prefix(count)
  }

  package mutating func uint32() -> UInt32? { take(4).map { UInt32($0.bigEndianNumber) } }

  package mutating func string() -> ArraySlice<UInt8>? { uint32().flatMap { take(Int($0)) } }

  package mutating func text() -> String? {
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
