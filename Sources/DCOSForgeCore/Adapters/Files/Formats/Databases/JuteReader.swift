/// A reader of ZooKeeper's Jute-encoded records. After a read past the end or an invalid length,
/// every further read returns an empty value. The format follows `zookeeper.jute` and
/// `SerializeUtils.deserializeTxn` of apache/zookeeper.
struct JuteReader {
  private(set) var rest: ArraySlice<UInt8>
  private(set) var hasFailed = false

  init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

  @discardableResult mutating func take(_ count: Int) -> ArraySlice<UInt8> {
    hasFailed = hasFailed || count < 0 || count > rest.count
    guard !hasFailed else { return [] }
    defer { rest = rest.dropFirst(count) }
    return rest.prefix(count)
  }

  mutating func integer() -> Int {
    let bytes = take(4)
    return Int(Int32(truncatingIfNeeded: bytes.number(at: 0, count: bytes.count)))
  }

  /// Reads a length-prefixed buffer or string. A length of -1 means null.
  @discardableResult mutating func buffer() -> ArraySlice<UInt8> {
    let length = integer()
    return take(length == -1 ? 0 : length)
  }

  /// Skips an ACL, in which each entry has permissions, a scheme and an ID.
  mutating func skipACL() {
    skipVector { _ = ($0.take(4), $0.buffer(), $0.buffer()) }
  }

  private mutating func skipVector(_ element: (inout Self) -> Void) {
    var count = integer()
    while count > 0, !hasFailed {
      element(&self)
      count -= 1
    }
  }

  /// Returns what a transaction log record writes, or nil if a ZooKeeper server could not decode
  /// it. Trailing bytes are allowed, because later versions append fields.
  static func writes(in record: ArraySlice<UInt8>) -> [ZnodeWrite]? {
    // The session ID, the client's counter, the zxid and the time precede the type.
    var reader = Self(record.dropFirst(28))
    let type = reader.integer()
    let (error, check, multi) = (-1, 13, 14)
    // A server decodes a `check` operation only as part of a `multi`.
    guard type != check else { return nil }
    var writes: [ZnodeWrite] = []
    var hasError = false
    if type == multi {
      reader.skipVector { list in
        let type = list.integer()
        var part = Self(list.buffer())
        part.readOperation(type, into: &writes)
        if part.hasFailed { list.hasFailed = true }
        if type == error { hasError = true }
      }
    } else {
      reader.readOperation(type, into: &writes)
    }
    // One error cancels all operations of a `multi` (`DataTree.processTxn`).
    return reader.hasFailed ? nil : hasError ? [] : writes
  }

  private mutating func readOperation(_ type: Int, into writes: inout [ZnodeWrite]) {
    switch type {
    case -11: break  // closeSession
    case -10, -1: take(4)  // createSession, error
    case 1, 15, 19, 21:  // the kinds of create
      writes.append(ZnodeWrite(path: buffer(), data: buffer()))
      skipACL()
      take(1)
    case 2, 20: writes.append(ZnodeWrite(path: buffer(), data: []))  // delete, deleteContainer
    case 5, 16:  // setData, reconfig
      writes.append(ZnodeWrite(path: buffer(), data: buffer()))
      take(4)
    case 7: _ = (buffer(), skipACL(), take(4))  // setACL
    case 13: _ = (buffer(), take(4))  // check
    default: hasFailed = true
    }
  }
}
