import ForgeSupport

/// The last bytes of a stream, which contain the checksum of its body.
struct Trailer {
  private let length: Int
  private(set) var bytes: [UInt8] = []

  init(length: Int) { self.length = length }

  /// Consumes the next piece, and returns the bytes that are known to precede the trailer.
  mutating func push(_ piece: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let all = bytes + piece
    bytes = Array(all.suffix(length))
    return all.dropLast(length)
  }
}

package enum FileIntegrity: Hashable, Sendable {
  case intact
  /// A database that would fail to load, with the reason.
  case damaged(String)
  /// A file that does not start like any known format, and so cannot be validated.
  case unknownFormat
}

extension Collection<UInt8> where Index == Int {
  /// Returns the big-endian number in `count` bytes at `offset` from the start.
  func number(at offset: Int, count: Int) -> UInt64 {
    self[(startIndex + offset)..<(startIndex + offset + count)].bigEndianNumber
  }

  /// Whether the bytes are empty or all zeros, as a file can be after a full disk or a power loss.
  var isBlank: Bool { allSatisfy { $0 == 0 } }
}
