/// Splits a stream into its body and its last bytes, which contain the body's checksum.
struct Trailer {
  private let length: Int
  private(set) var bytes: [UInt8] = []

  init(length: Int) { self.length = length }

  /// Consumes the next piece of a file, and returns the bytes that are now known to precede the
  /// file's fixed-length trailer.
  mutating func push(_ piece: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let all = bytes + piece
    bytes = Array(all.suffix(length))
    return all.dropLast(length)
  }
}

/// The result of validating a database file in a backup.
package enum FileIntegrity: Hashable, Sendable {
  case intact
  /// The database would fail to load, for the given reason.
  case damaged(String)
  /// The file does not start like any known format, so it cannot be validated.
  case unknownFormat
}

extension Collection<UInt8> where Index == Int {
  /// Returns the big-endian number in `count` bytes at `offset` from the start.
  func number(at offset: Int, count: Int) -> UInt64 {
    self[(startIndex + offset)..<(startIndex + offset + count)].reduce(0) { $0 << 8 | UInt64($1) }
  }

  /// This is true if the bytes are empty or all zeros, as a file can be after a full disk or a
  /// power loss.
  var isBlank: Bool { allSatisfy { $0 == 0 } }
}
