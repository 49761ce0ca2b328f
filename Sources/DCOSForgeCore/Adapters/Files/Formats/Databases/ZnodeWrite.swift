import ForgeSupport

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
