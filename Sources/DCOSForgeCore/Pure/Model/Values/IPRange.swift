/// An IPv4 or IPv6 address, or a range of them in CIDR form without host bits.
package struct IPRange: Hashable, Sendable, CustomStringConvertible {
  /// The text as it was written, which has only hexadecimal digits and `.`, `:` or `/`.
  package let description: String
  package let isV6: Bool
  /// The address from the most significant bit on, so that both families share their arithmetic.
  private let bits: UInt128
  package let prefixLength: Int

  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    let v4 = IPv4Address(parts[0]).map { UInt128($0.rawValue) << 96 }
    let width = v4 == nil ? 128 : 32
    guard let bits = v4 ?? Self.v6Bits(String(parts[0])),
      let length = parts.count == 1 ? width : (0...width).first(where: { "\($0)" == parts[1] }),
      bits << length == 0
    else { return nil }
    description = String(text)
    isV6 = v4 == nil
    self.bits = bits
    prefixLength = length
  }

  package static func == (one: IPRange, other: IPRange) -> Bool {
    one.contains(other) && other.contains(one)
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(bits) }

  package func contains(_ other: IPRange) -> Bool {
    isV6 == other.isV6 && prefixLength <= other.prefixLength
      && (bits ^ other.bits).leadingZeroBitCount >= prefixLength
  }

  /// Parses an IPv6 address as `inet_pton` does. `v4` parses the dotted form of its last 32 bits.
  package static func v6Bits(
    _ text: String, v4: (String) -> UInt32? = { IPv4Address($0)?.rawValue }
  ) -> UInt128? {
    var parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
    guard parts.count >= 3 else { return nil }
    if let last = parts.last, last.contains(".") {
      guard let bits = v4(last) else { return nil }
      parts.removeLast()
      parts += [String(bits >> 16, radix: 16), String(bits & 0xFFFF, radix: 16)]
    }
    if parts.first == "" {
      guard parts[1].isEmpty else { return nil }
      parts.removeFirst()
    }
    if parts.last == "" {
      guard parts[parts.count - 2].isEmpty else { return nil }
      parts.removeLast()
    }
    let gaps = parts.indices.filter { parts[$0].isEmpty }
    guard gaps.count <= 1 else { return nil }
    if let gap = gaps.first {
      guard parts.count <= 8 else { return nil }
      parts.replaceSubrange(gap...gap, with: Array(repeating: "0", count: 9 - parts.count))
    }
    guard parts.count == 8 else { return nil }
    var bits: UInt128 = 0
    for part in parts {
      guard (1...4).contains(part.utf8.count), let group = UInt16(part, radix: 16),
        part.utf8.allSatisfy({ $0 != UInt8(ascii: "+") && $0 != UInt8(ascii: "-") })
      else { return nil }
      bits = bits << 16 | UInt128(group)
    }
    return bits
  }
}
