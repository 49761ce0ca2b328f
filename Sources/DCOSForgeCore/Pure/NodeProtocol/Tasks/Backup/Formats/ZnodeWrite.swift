import FoundationEssentials

/// The content that a snapshot or a transaction gives a znode, reduced to the UUIDs in it. Marathon
/// and dcos-commons store the UUID of each persistent volume that they know as plain text.
struct ZnodeWrite {
  let pathHash: Int
  /// The UUIDs, of which a deletion leaves none.
  let uuids: [String]

  init(path: ArraySlice<UInt8>, data: ArraySlice<UInt8>) {
    pathHash = path.hashValue
    uuids = data.uuids
  }
}

extension ArraySlice<UInt8> {
  private static let uuidLength = 36

  /// The UUIDs in the form that Java prints: 8-4-4-4-12 hexadecimal digits in lower case.
  var uuids: [String] {
    var found: [String] = []
    var rest = dropFirst(8)
    while let dash = rest.firstIndex(of: UInt8(ascii: "-")) {
      let candidate = self[(dash - 8)...].prefix(Self.uuidLength)
      let text = String(decoding: candidate, as: UTF8.self)
      if UUID(uuidString: text)?.uuidString.lowercased() == text { found.append(text) }
      rest = self[(dash + 1)...]
    }
    return found
  }
}
