package import ForgeModel

/// Workarounds for CentOS 7's cloud-init, which is version 19.4 on Python 2.7. A single non-ASCII
/// character makes that version install no key at all, and it skips lines that it cannot parse. See
/// `setup_user_keys` and `VALID_KEY_TYPES` in cloudinit/ssh_util.py.
extension AuthorizedKey {
  /// The line for the seed image, in which `ü` in a comment becomes `<U+FC>`. It is nil if
  /// cloud-init cannot install the key, which must then be added over SSH.
  package var seedLine: String? {
    guard options != nil, !type.hasPrefix("sk-"),
      line.utf8.dropLast(comment.utf8.count).allSatisfy({ $0 < 0x80 })
    else { return nil }
    return line.unicodeScalars.map { scalar -> String in
      scalar.isASCII ? String(scalar) : "<U+\(String(scalar.value, radix: 16, uppercase: true))>"
    }.joined()
  }

  /// Reverses the escaping that ``seedLine`` applies.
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
