import Algorithms
import ForgeModel
import ForgeSupport

/// An IP network, parsed as Python 3.6's `ipaddress` module and glibc's `inet_pton` do.
package enum PythonNetwork: Hashable {
  /// An address and a prefix length.
  case v4(UInt32, Int)
  case v6(UInt128, Int)

  /// Emulates `ipaddress.ip_network`, and fails where it raises ValueError, as for host bits.
  init?(_ value: PythonValue) {
    switch value {
    case .integer(let digits):
      if let bits = UInt32(digits) {
        self = .v4(bits, 32)
      } else {
        guard let bits = UInt128(digits) else { return nil }
        self = .v6(bits, 128)
      }
    case .bool(let flag): self = .v4(flag ? 1 : 0, 32)
    case .string(let text): self.init(text)
    default: return nil
    }
  }

  init?(_ text: String) {
    let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
    guard parts.count <= 2 else { return nil }
    if let bits = Self.v4(parts[0]) {
      let length = parts.count == 1 ? 32 : Self.prefix(parts[1], upTo: 32) ?? Self.mask(parts[1])
      guard let length, length == 32 || bits & (UInt32.max >> UInt32(length)) == 0 else {
        return nil
      }
      self = .v4(bits, length)
    } else if let bits = Self.v6(parts[0]) {
      let length = parts.count == 1 ? 128 : Self.prefix(parts[1], upTo: 128)
      guard let length, length == 128 || bits & (UInt128.max >> UInt128(length)) == 0 else {
        return nil
      }
      self = .v6(bits, length)
    } else {
      return nil
    }
  }

  var isV4: Bool { if case .v4 = self { true } else { false } }

  func overlaps(_ other: PythonNetwork) -> Bool {
    guard case .v4(let one, let length) = self, case .v4(let two, let otherLength) = other else {
      return false
    }
    let shared = min(length, otherLength)
    return shared == 0 || one >> UInt32(32 - shared) == two >> UInt32(32 - shared)
  }

  private static func prefix(_ text: String, upTo limit: Int) -> Int? {
    guard !text.isEmpty, text.utf8.allSatisfy({ (48...57).contains($0) }) else { return nil }
    return Int(text).flatMap { $0 <= limit ? $0 : nil }
  }

  private static func mask(_ text: String) -> Int? {
    guard let bits = v4(text) else { return nil }
    for candidate in [bits, ~bits] {
      let length = candidate.nonzeroBitCount
      if candidate.leadingZeroBitCount == 0 || candidate == 0,
        length == 0 || candidate.trailingZeroBitCount == 32 - length
      {
        return length
      }
    }
    return nil
  }

  /// Parses four decimal octets. As in Python 3.6, only values up to 7 may have leading zeros.
  private static func v4(_ text: String) -> UInt32? {
    let octets = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    guard octets.count == 4 else { return nil }
    var bits: UInt32 = 0
    for octet in octets {
      guard (1...3).contains(octet.count), octet.allSatisfy({ (48...57).contains($0) }) else {
        return nil
      }
      let value = octet.reduce(UInt32(0)) { $0 * 10 + UInt32($1 - 48) }
      guard value <= 255, !(value > 7 && octet.first == 48) else { return nil }
      bits = bits << 8 | value
    }
    return bits
  }

  private static func v6(_ text: String) -> UInt128? {
    // Python reads a dotted end by its own rules for leading zeros.
    let end = text.suffix { $0 != ":" }
    let plain = v4(String(end)).map { "\(text.dropLast(end.count))\(IPv4Address(rawValue: $0))" }
    return InternetAddress.v6(plain ?? text)
  }

  /// Returns whether `inet_pton(AF_INET6)` would accept the text.
  static func isV6Address(_ text: String) -> Bool { InternetAddress.v6(text) != nil }
}
