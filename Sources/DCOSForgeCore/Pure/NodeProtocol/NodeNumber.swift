/// A kind of number in a node's output, with its valid range. A node can print any number, so a
/// record or line that contains an out-of-range value is skipped. The ranges ensure that adding or
/// subtracting two values of one kind, or multiplying one by 100, cannot overflow.
package protocol NodeNumber {
  associatedtype Value: Codable, Hashable, Numeric, Comparable, LosslessStringConvertible, Sendable
  static var range: ClosedRange<Value> { get }
}

extension NodeNumber {
  package static func read(_ text: some StringProtocol) -> Value? {
    Value(String(text)).flatMap { range.contains($0) ? $0 : nil }
  }
}

package enum NodeNumbers {
  package enum ExitStatus: NodeNumber { package static let range = 0...255 }
  /// An HTTP status code, or 0 if no response arrived.
  package enum HTTPStatus: NodeNumber { package static let range = 0...999 }
  package enum Port: NodeNumber { package static let range = 0...65535 }
  /// A process ID, which Linux limits to 2^22 (`PID_MAX_LIMIT`).
  package enum Process: NodeNumber { package static let range = 1...4_194_304 }
  package enum Priority: NodeNumber { package static let range = 0...7 }
  /// A count of bytes, blocks or inodes.
  package enum Size: NodeNumber { package static let range: ClosedRange<Int64> = 0...(1 << 53) }
  package enum Milliseconds: NodeNumber { package static let range = 0...86_400_000 }
  package enum Seconds: NodeNumber { package static let range = 0.0...86_400 }
  /// A clock's estimated error in milliseconds, up to one day. Linux caps the estimate at 16 s.
  package enum ClockError: NodeNumber { package static let range = 0.0...86_400_000 }
  /// A timestamp in seconds since 1970-01-01 00:00 UTC, up to the year 9999.
  package enum EpochSeconds: NodeNumber {
    package static let range: ClosedRange<Int64> = 0...253_402_300_799
  }
  /// A timestamp in milliseconds since 1970-01-01 00:00 UTC, up to the year 9999.
  package enum EpochMilliseconds: NodeNumber {
    package static let range: ClosedRange<Int64> = 0...253_402_300_799_999
  }
  /// A timestamp in microseconds since 1970-01-01 00:00 UTC, up to the year 9999.
  package enum EpochMicroseconds: NodeNumber {
    package static let range: ClosedRange<Int64> = 0...253_402_300_799_999_999
  }
  enum Tasks: NodeNumber { static let range = 0...1_000_000_000 }
  /// An amount of a Mesos resource, either in CPUs or in MiB of memory or disk.
  enum Resource: NodeNumber { static let range = 0.0...1e12 }
}

/// A numeric field of a record, which makes decoding the record fail if its value is out of range.
@propertyWrapper
package struct InRange<Kind: NodeNumber>: Codable, Hashable, Sendable {
  package var wrappedValue: Kind.Value

  package init(wrappedValue: Kind.Value) { self.wrappedValue = wrappedValue }

  package init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    wrappedValue = try container.decode(Kind.Value.self)
    guard Kind.range.contains(wrappedValue) else {
      throw DecodingError.dataCorruptedError(in: container, debugDescription: "out of range")
    }
  }

  package func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(wrappedValue)
  }
}

extension KeyedDecodingContainer {
  /// Returns 0 if the key is absent, and nil if its value is invalid or out of range.
  func number<Kind: NodeNumber>(_ kind: Kind.Type, forKey key: Key) -> Kind.Value? {
    guard contains(key) else { return 0 }
    return (try? decode(InRange<Kind>.self, forKey: key))?.wrappedValue
  }
}
