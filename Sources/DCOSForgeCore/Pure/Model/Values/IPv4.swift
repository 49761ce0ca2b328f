import ForgeSupport

package struct IPv4Address: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The value in host byte order, so that 10.1.1.8 is `0x0A01_0108`.
  package let rawValue: UInt32

  package init(rawValue: UInt32) { self.rawValue = rawValue }

  package init?(_ text: some StringProtocol) {
    guard let bits = InternetAddress.v4(String(text)) else { return nil }
    self.rawValue = bits
  }

  package var description: String {
    "\(rawValue >> 24).\(rawValue >> 16 & 0xFF).\(rawValue >> 8 & 0xFF).\(rawValue & 0xFF)"
  }

  package func advanced(by offset: Int) -> IPv4Address? {
    UInt32(exactly: Int(rawValue) + offset).map(IPv4Address.init(rawValue:))
  }

  package static func < (one: IPv4Address, other: IPv4Address) -> Bool {
    one.rawValue < other.rawValue
  }
}

/// An IPv4 network in CIDR form, without host bits.
package struct IPv4Network: Hashable, Sendable, CustomStringConvertible {
  package let address: IPv4Address
  package let prefixLength: Int

  package init?(address: IPv4Address, prefixLength: Int) {
    guard (0...32).contains(prefixLength) else { return nil }
    self.address = address
    self.prefixLength = prefixLength
    guard address.rawValue & ~mask.rawValue == 0 else { return nil }
  }

  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, let address = IPv4Address(parts[0]), parts[1].utf8.count <= 2,
      parts[1].utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }),
      let length = Int(parts[1])
    else { return nil }
    self.init(address: address, prefixLength: length)
  }

  package var mask: IPv4Address {
    IPv4Address(rawValue: prefixLength == 0 ? 0 : ~UInt32(0) << UInt32(32 - prefixLength))
  }

  /// The highest address, which is a true broadcast address only for prefixes up to /30.
  package var broadcast: IPv4Address {
    IPv4Address(rawValue: address.rawValue | ~mask.rawValue)
  }

  package func contains(_ candidate: IPv4Address) -> Bool {
    candidate.rawValue & mask.rawValue == address.rawValue
  }

  package func isHost(_ candidate: IPv4Address) -> Bool {
    contains(candidate) && (prefixLength > 30 || (candidate != address && candidate != broadcast))
  }

  package func overlaps(_ other: IPv4Network) -> Bool {
    contains(other.address) || other.contains(address)
  }

  package var description: String { "\(address)/\(prefixLength)" }
}

package struct MACAddress: Hashable, Sendable, CustomStringConvertible {
  /// The 48 bits, with the first octet as the most significant.
  package let rawValue: UInt64

  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count == 6 else { return nil }
    var bits: UInt64 = 0
    for part in parts {
      guard part.utf8.count == 2, part.allSatisfy(\.isHexDigit), let octet = UInt64(part, radix: 16)
      else { return nil }
      bits = bits << 8 | octet
    }
    self.rawValue = bits
  }

  /// Creates a MAC address from the locally administered prefix `02:dc` and the four octets, so
  /// that it survives a wipe and is as unique as the IPv4 address.
  package init(for address: IPv4Address) {
    self.rawValue = 0x02DC_0000_0000 | UInt64(address.rawValue)
  }

  package var isUnicast: Bool { rawValue >> 40 & 1 == 0 && rawValue != 0 }

  package var description: String {
    stride(from: 40, through: 0, by: -8)
      .map { (rawValue >> $0 & 0xFF).zeroPadded(to: 2, radix: 16) }.joined(separator: ":")
  }
}
