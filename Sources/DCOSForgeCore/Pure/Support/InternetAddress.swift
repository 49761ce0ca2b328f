internal import Glibc

/// The parsers of the C library, which do no input or output.
package enum InternetAddress {
  /// Parses four decimal numbers without leading zeros.
  package static func v4(_ text: String) -> UInt32? {
    bytes(AF_INET, text).map { UInt32($0.prefix(4).bigEndianNumber) }
  }

  package static func v6(_ text: String) -> UInt128? {
    bytes(AF_INET6, text)?.reduce(0) { $0 << 8 | UInt128($1) }
  }

  private static func bytes(_ family: Int32, _ text: String) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: 16)
    // C would ignore whatever follows a NUL.
    guard !text.utf8.contains(0), unsafe inet_pton(family, text, &bytes) == 1 else { return nil }
    return bytes
  }
}
