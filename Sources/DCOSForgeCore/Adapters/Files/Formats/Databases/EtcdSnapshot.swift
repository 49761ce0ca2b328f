import ForgeSupport

/// A validator of the output of `etcdctl snapshot save`: a bbolt database and its SHA-256. The
/// format follows `clientv3/snapshot/v3_snapshot.go` of etcd-io/etcd 3.4.
package final class EtcdSnapshot {
  /// bbolt's magic number, at offset 16 of the first meta page.
  private static let magic: [UInt8] = [0xED, 0xDA, 0x0C, 0xED]

  private var head: [UInt8] = []
  private var trailer = Trailer(length: 32)
  private var hash = SHA256()
  private var pages = BoltPages()

  package init() {}

  package func read(_ piece: ArraySlice<UInt8>) {
    head += piece.prefix(20 - head.count)
    let body = trailer.push(piece)
    hash.update(Array(body).span)
    pages.read(body)
  }

  package var integrity: FileIntegrity {
    guard head.dropFirst(16).elementsEqual(Self.magic) || head.isBlank else {
      return .unknownFormat
    }
    let fault = hash.digest == trailer.bytes ? pages.fault : "hash mismatch"
    return fault.map { .damaged("etcd.db: \($0)") } ?? .intact
  }
}
