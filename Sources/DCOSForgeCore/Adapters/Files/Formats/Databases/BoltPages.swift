/// A validator of a bbolt database's page tree (`page.go` and `meta.validate` in `db.go` of
/// etcd-io/bbolt). A checksum is not enough, because etcd hashes a snapshot as it sends it, even if
/// the database is damaged.
struct BoltPages {
  /// The page size of x86-64, the only architecture that DC/OS supports.
  private static let pageSize = 4096
  /// A bound on memory use: four times the number of pages in a 16 GiB database.
  private static let referenceLimit = 1 << 24
  private static let branch: UInt64 = 1
  private static let leaf: UInt64 = 2

  private var pending: [UInt8] = []
  private var count: UInt64 = 0
  private var references = 0
  private var meta: (root: UInt64, pages: UInt64, transaction: UInt64)?
  /// The pages that each branch and leaf page references, including free ones.
  private var children: [UInt64: [UInt64]] = [:]

  mutating func read(_ piece: ArraySlice<UInt8>) {
    pending += piece
    let whole = pending.count - pending.count % Self.pageSize
    for start in stride(from: 0, to: whole, by: Self.pageSize) {
      let page = pending[start..<start + Self.pageSize]
      if count < 2 { readMeta(page.dropFirst(16)) } else { readNode(page) }
      count += 1
    }
    pending.removeFirst(whole)
  }

  private mutating func readMeta(_ bytes: ArraySlice<UInt8>) {
    var fnv: UInt64 = 0xCBF2_9CE4_8422_2325
    for byte in bytes.prefix(56) { fnv = (fnv ^ UInt64(byte)) &* 0x100_0000_01B3 }
    guard fnv == bytes.field(at: 56), bytes.field(at: 48) >= meta?.transaction ?? 0 else { return }
    meta = (bytes.field(at: 16), bytes.field(at: 40), bytes.field(at: 48))
  }

  /// Records the references of a branch or leaf page, except those in overflow pages.
  private mutating func readNode(_ page: ArraySlice<UInt8>) {
    let kind = page.field(at: 8, count: 2)
    guard page.field(at: 0) == count, kind == Self.branch || kind == Self.leaf else { return }
    var found: [UInt64] = []
    for index in 0..<min(Int(page.field(at: 10, count: 2)), Self.pageSize / 16 - 1) {
      let element = page.dropFirst(16 + 16 * index)
      if kind == Self.branch {
        found.append(element.field(at: 8))
      } else if element.first == 1 {
        // The element is a bucket. Its root page number follows the key, and is 0 for an inline
        // bucket.
        let root = element.field(
          at: Int(element.field(at: 4, count: 4) + element.field(at: 8, count: 4)))
        if root != 0 { found.append(root) }
      }
    }
    references += found.count
    children[count] = references > Self.referenceLimit ? [] : found
  }

  /// The reason, if any, why the database would fail to load.
  var fault: String? {
    guard let meta else { return "no valid meta page" }
    guard meta.pages <= count else { return "only \(count) of \(meta.pages) pages" }
    var unvisited = children
    var due = [meta.root]
    while let page = due.popLast() {
      guard let next = unvisited.removeValue(forKey: page) else { return "page \(page) is invalid" }
      due += next
    }
    return nil
  }
}

extension ArraySlice<UInt8> {
  /// Returns a little-endian number, or 0 if it extends past the end.
  fileprivate func field(at offset: Int, count: Int = 8) -> UInt64 {
    guard offset + count <= self.count else { return 0 }
    return number(at: offset, count: count).byteSwapped >> (64 - 8 * count)
  }
}
