/// A validator of a snapshot's body: a header, sessions, ACLs, and znodes up to the path `/`. A
/// server can write a broken tree with a correct checksum (ZOOKEEPER-367). The format follows
/// `SerializeUtils.deserializeSnapshot` and `DataTree.deserialize` of apache/zookeeper.
struct ZooKeeperTree {
  private enum Position: Equatable {
    case header, sessions(left: Int), acls(left: Int), nodes, end, broken
  }

  /// The bounds on memory use, in bytes per record and in znodes. The parents of znodes beyond
  /// `nodeLimit` are not checked.
  private static let recordLimit = 64 << 20
  private static let nodeLimit = 1 << 24

  private var position = Position.header
  private var pending: [UInt8] = []
  private var pathHashes: Set<Int> = []
  private(set) var hasRoot = false
  /// The UUIDs in each znode that has any, by the hash of its path.
  private(set) var uuids: [Int: [String]] = [:]

  /// Whether the whole tree was read. ZooKeeper 3.6 and later follow it with a first checksum and a
  /// digest.
  var isComplete: Bool {
    position == .end && (pending.isEmpty || ZooKeeperSnapshot.isSeal(pending))
  }

  mutating func read(_ piece: ArraySlice<UInt8>, isLast: Bool) {
    pending += piece
    var taken = 0
    while true {
      var reader = JuteReader(pending[taken...])
      guard let next = readRecord(&reader), !reader.hasFailed else { break }
      position = next
      taken = reader.rest.startIndex
    }
    pending.removeFirst(taken)
    if pending.count > Self.recordLimit { position = .broken }
    if isLast || position == .broken {
      pending = Array(pending.prefix(ZooKeeperSnapshot.sealLength))
      pathHashes = []
    }
  }

  private mutating func readRecord(_ reader: inout JuteReader) -> Position? {
    switch position {
    case .header:
      reader.take(16)
      return .sessions(left: reader.integer())
    case .sessions(let left):
      guard left > 0 else { return .acls(left: reader.integer()) }
      reader.take(12)
      return .sessions(left: left - 1)
    case .acls(let left):
      guard left > 0 else { return .nodes }
      reader.take(8)
      reader.skipACL()
      return .acls(left: left - 1)
    case .nodes: return readNode(&reader)
    case .end, .broken: return nil
    }
  }

  private mutating func readNode(_ reader: inout JuteReader) -> Position {
    let path = reader.buffer()
    guard !path.elementsEqual("/".utf8) else { return .end }
    let data = reader.buffer()
    // Skip the znode's ACL number and its `StatPersisted`.
    reader.take(8 + 60)
    guard !reader.hasFailed, pathHashes.count < Self.nodeLimit else { return .nodes }
    let write = ZnodeWrite(path: path, data: data)
    if !write.uuids.isEmpty { uuids[write.pathHash] = write.uuids }
    pathHashes.insert(write.pathHash)
    guard let slash = path.lastIndex(of: UInt8(ascii: "/")) else {
      hasRoot = true
      return .nodes
    }
    return pathHashes.contains(path[..<slash].hashValue) ? .nodes : .broken
  }
}
