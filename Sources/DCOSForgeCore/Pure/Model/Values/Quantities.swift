package import ForgeSupport

package struct ByteCount: Hashable, Comparable, Sendable, CustomStringConvertible {
  package let bytes: Int64

  package init(bytes: Int64) { self.bytes = max(0, bytes) }

  package static func gibibytes(_ number: Int64) -> ByteCount { ByteCount(bytes: number << 30) }
  package static func mebibytes(_ number: Int64) -> ByteCount { ByteCount(bytes: number << 20) }

  static let units: [(suffix: String, shift: Int64)] = [
    ("TiB", 40), ("GiB", 30), ("MiB", 20), ("KiB", 10),
  ]

  /// Parses a whole number with a unit, such as `8GiB`, `512 MiB`, `8G` or `8gb`. Every unit is
  /// binary, as for memory modules and in QEMU. A bare number is rejected as ambiguous.
  package init?(_ text: some StringProtocol) {
    var digits = text.prefix { !$0.isLetter }
    let written = text.dropFirst(digits.count).lowercased()
    let unit = Self.units.first { unit in
      ["", "i", "b", "ib"].contains { unit.suffix.prefix(1).lowercased() + $0 == written }
    }
    guard let unit else { return nil }
    while digits.last == " " { digits = digits.dropLast() }
    guard let first = digits.utf8.first, first != UInt8(ascii: "-"), first != UInt8(ascii: "+"),
      let number = Int64(digits), number <= Int64.max >> unit.shift
    else { return nil }
    self.bytes = number << unit.shift
  }

  /// The size in the largest binary unit that is exact, such as `8GiB` or `1536MiB`.
  package var description: String {
    for unit in Self.units where bytes > 0 && bytes % (1 << unit.shift) == 0 {
      return "\(bytes >> unit.shift)\(unit.suffix)"
    }
    return "\(bytes)B"
  }

  package static func < (one: ByteCount, other: ByteCount) -> Bool { one.bytes < other.bytes }
  package static func + (one: ByteCount, other: ByteCount) -> ByteCount {
    ByteCount(bytes: one.bytes + other.bytes)
  }
}

package struct DCOSVersion: Hashable, Comparable, Sendable, CustomStringConvertible {
  package static let `default` = DCOSVersion(1, 11, 2)

  package let major: Int
  package let minor: Int
  package let patch: Int

  package init(_ major: Int, _ minor: Int, _ patch: Int) {
    self.major = major
    self.minor = minor
    self.patch = patch
  }

  package init?(_ text: some StringProtocol) {
    let parts = String(text).utf8.split(
      separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    let numbers = parts.filter { (1...4).contains($0.count) && $0.allSatisfy { 48...57 ~= $0 } }
      .map { $0.reduce(0) { $0 * 10 + Int($1 - 48) } }
    guard parts.count == 3, numbers.count == 3 else { return nil }
    self.init(numbers[0], numbers[1], numbers[2])
  }

  /// Parses a version that may be written as a tag, such as `v1.13.9`.
  package init?(spelling: String) { self.init(spelling.lowercased().trimmingPrefix("v")) }

  package var description: String { "\(major).\(minor).\(patch)" }

  package static func < (one: DCOSVersion, other: DCOSVersion) -> Bool {
    (one.major, one.minor, one.patch) < (other.major, other.minor, other.patch)
  }
}

/// A SHA-256 checksum, stored as 64 lowercase hexadecimal digits.
package struct SHA256Sum: Hashable, Sendable, CustomStringConvertible {
  package let description: String

  package init?(_ text: some StringProtocol) {
    guard text.utf8.count == 64, text.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
      return nil
    }
    self.description = text.lowercased()
  }

  package init(_ hash: borrowing SHA256) { self.description = hash.digest.hexadecimal }

  package init(hashing bytes: [UInt8]) {
    self.description = SHA256.digest(of: bytes).hexadecimal
  }
}

extension ByteCount {
  /// A short form for messages, such as `7.3 GiB`.
  package var rounded: String {
    for unit in Self.units where bytes >> unit.shift > 0 {
      let tenths = ((bytes >> (unit.shift - 10)) * 10) >> 10
      return "\(tenths / 10).\(tenths % 10) \(unit.suffix)"
    }
    return "\(bytes) B"
  }
}
