import CZlib

extension ArraySlice<UInt8> {
  /// Returns the Adler-32 checksum of RFC 1950, continuing that of the preceding bytes.
  fileprivate func adler32(after sum: UInt = 1) -> UInt {
    // zlib starts anew when it gets a null pointer, which an empty slice may have.
    if isEmpty { return sum }
    return unsafe withUnsafeBufferPointer { unsafe adler32_z(sum, $0.baseAddress, $0.count) }
  }
}

/// A validator of a ZooKeeper snapshot, which ends with a checksum of all preceding bytes and the
/// string `/`. The format follows `FileSnap.java` of apache/zookeeper.
struct ZooKeeperSnapshot {
  static let sealLength = 13

  private(set) var head: [UInt8] = []
  private var trailer = Trailer(length: sealLength)
  private var sum: UInt = 1
  private(set) var tree = ZooKeeperTree()

  static func isSeal(_ bytes: [UInt8]) -> Bool {
    bytes.dropFirst(8).elementsEqual([0, 0, 0, 1, UInt8(ascii: "/")])
  }

  mutating func read(_ piece: ArraySlice<UInt8>, isLast: Bool) {
    head += piece.prefix(4 - head.count)
    let body = trailer.push(piece)
    sum = body.adler32(after: sum)
    tree.read(body, isLast: isLast)
  }

  var hasMagic: Bool { head.elementsEqual("ZKSN".utf8) }
  /// Whether the snapshot ends with `/`, without which ZooKeeper does not try to load it.
  var isSealed: Bool { Self.isSeal(trailer.bytes) }
  var isIntact: Bool { hasValidChecksum && tree.isComplete }
  /// Whether the checksum matches but not even the root znode could be parsed, which suggests an
  /// unknown ZooKeeper version.
  var hasUnknownLayout: Bool { hasValidChecksum && !tree.hasRoot && !tree.isComplete }

  private var hasValidChecksum: Bool {
    hasMagic && isSealed && trailer.bytes.number(at: 0, count: 8) == sum
  }
}

/// A validator of a ZooKeeper transaction log, which has a header and then records of checksum,
/// length, transaction and the byte `B`. As in ZooKeeper, reading stops at the preallocated zeros
/// or at a partial record. The format follows `FileTxnLog.java` of apache/zookeeper.
struct ZooKeeperLog {
  /// The longest record, in bytes, that a server accepts unless its `jute.maxbuffer` was raised. A
  /// longer one counts as corrupt until its checksum has been verified.
  private static let defaultMaxRecordLength = 0xFFFFF + 1024
  private static let recordLimit = 64 << 20
  /// The maximum number of ``runs``. Only a leader election starts a new one.
  private static let runLimit = 10_000
  private static let headerLength = 16
  private static let prefixLength = 12
  private static let zxidOffset = 12

  private(set) var head: [UInt8] = []
  /// The ranges of consecutive zxids that cover the log's transactions.
  private(set) var runs: [ClosedRange<UInt64>] = []
  /// The last ``ZnodeWrite`` to each znode, by the hash of its path.
  private(set) var lastWrites: [Int: (zxid: UInt64, uuids: [String])] = [:]
  private(set) var hasChecksumMismatch = false
  private(set) var hasInvalidTransaction = false
  /// Whether nonzero bytes follow the last readable record.
  private(set) var hasUnreadData = false
  private var pending: [UInt8] = []
  private var hasEnded = false

  var hasMagic: Bool { head.starts(with: "ZKLG".utf8) }
  var hasHeader: Bool { hasMagic && head.count == Self.headerLength }

  mutating func read(_ piece: ArraySlice<UInt8>, isLast: Bool) {
    let part = piece.prefix(Self.headerLength - head.count)
    head += part
    pending += piece.dropFirst(part.count)
    var taken = 0
    while !hasEnded, let length = readRecord(pending[taken...]) { taken += length }
    if hasEnded, !hasUnreadData { hasUnreadData = !pending[taken...].isBlank }
    pending.removeFirst(hasEnded ? pending.count : taken)
    if isLast { pending = [] }
  }

  /// Returns the number of bytes consumed, or nil if the record is still incomplete.
  private mutating func readRecord(_ bytes: ArraySlice<UInt8>) -> Int? {
    guard bytes.count >= Self.prefixLength else { return nil }
    let length = Int(bytes.number(at: 8, count: 4))
    hasChecksumMismatch = length > Self.defaultMaxRecordLength
    guard (Self.zxidOffset + 8...Self.recordLimit).contains(length) else {
      hasEnded = true
      return Self.prefixLength
    }
    guard bytes.count > Self.prefixLength + length else { return nil }
    let transaction = bytes.dropFirst(Self.prefixLength).prefix(length)
    if bytes[transaction.endIndex] != UInt8(ascii: "B") {
      hasEnded = true
    } else if transaction.adler32() != bytes.number(at: 0, count: 8) {
      hasEnded = true
      hasChecksumMismatch = true
    } else {
      hasChecksumMismatch = false
      let zxid = transaction.number(at: Self.zxidOffset, count: 8)
      let writes = JuteReader.writes(in: transaction)
      if writes == nil { hasInvalidTransaction = true }
      for write in writes ?? [] { lastWrites[write.pathHash] = (zxid, write.uuids) }
      add(zxid)
    }
    return Self.prefixLength + length + 1
  }

  private mutating func add(_ zxid: UInt64) {
    if let last = runs.last, zxid > 0, last.upperBound == zxid - 1 {
      runs[runs.count - 1] = last.lowerBound...zxid
    } else {
      runs.append(zxid...zxid)
      hasEnded = runs.count > Self.runLimit
    }
  }
}
