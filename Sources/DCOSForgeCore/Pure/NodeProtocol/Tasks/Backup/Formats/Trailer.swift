/// Splits a stream into its body and its last bytes, which hold the body's checksum.
struct Trailer {
  private let length: Int
  private(set) var bytes: [UInt8] = []

  init(length: Int) { self.length = length }

  /// Returns the bytes that are now known to belong to the body.
  mutating func push(_ piece: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let all = bytes + piece
    bytes = Array(all.suffix(length))
    return all.dropLast(length)
  }
}

/// What reading a database's file back has shown.
package enum Soundness: Hashable, Sendable {
  case intact
  /// Why it would not load.
  case damaged(String)
  /// It does not begin as any format that is known here, so nothing can be said.
  case unknownFormat
}

extension Collection<UInt8> where Index == Int {
  /// The big-endian number of `count` bytes at `offset` from the start.
  func number(at offset: Int, count: Int) -> UInt64 {
    self[(startIndex + offset)..<(startIndex + offset + count)].reduce(0) { $0 << 8 | UInt64($1) }
  }

  /// Whether it is empty or all zeros, as a file is after a full disk or a power loss.
  var isBlank: Bool { allSatisfy { $0 == 0 } }
}
