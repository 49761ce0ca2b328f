package import ForgeModel

/// Keys as cloud-init 19.4 on Python 2.7, CentOS 7's, takes them.
///
/// One character outside ASCII makes it install no key at all, and it skips lines that it cannot
/// parse. Source: `setup_user_keys` and `VALID_KEY_TYPES` in cloudinit/ssh_util.py.
extension AuthorizedKey {
  /// The line with `<U+FC>` for an `ü` in its comment; nil if the key must be added over SSH.
  package var seedLine: String? {
    guard options != nil, !type.hasPrefix("sk-"),
      line.utf8.dropLast(comment.utf8.count).allSatisfy({ $0 < 0x80 })
    else { return nil }
    return line.unicodeScalars.map { scalar -> String in
      scalar.isASCII ? String(scalar) : "<U+\(String(scalar.value, radix: 16, uppercase: true))>"
    }.joined()
  }

  /// The inverse of ``seedLine``.
  package static func listedLine(ofSeedLine line: String) -> String {
    guard line.utf8.contains(UInt8(ascii: "<")) else { return line }
    return line.replacing(/<U\+([0-9A-F]{2,6})>/) { match -> String in
      guard let value = UInt32(match.1, radix: 16), let scalar = Unicode.Scalar(value) else {
        return String(match.0)
      }
      return String(scalar)
    }
  }
}
