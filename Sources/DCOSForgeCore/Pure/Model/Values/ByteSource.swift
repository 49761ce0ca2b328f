package import ForgeSupport

/// The content of an upload.
package enum ByteSource: Hashable, Sendable {
  case bytes([UInt8])
  /// An entire local file, with its checksum if that was computed earlier.
  case file(path: String, size: Int64, sum: SHA256Sum? = nil)

  package var count: Int64 {
    switch self {
    case .bytes(let bytes): Int64(bytes.count)
    case .file(_, let size, _): size
    }
  }

  /// Throws if the `hash` of the uploaded bytes differs from the file's earlier checksum.
  package func check(
    _ hash: borrowing SHA256, _ category: ForgeError.Category
  ) throws(ForgeError) {
    guard case .file(let path, _, let wanted?) = self else { return }
    let sent = SHA256Sum(hash)
    guard sent != wanted else { return }
    throw ForgeError(
      category, "the file changed since its checksum was computed", on: path,
      observed: "expected \(wanted), sent \(sent)",
      next: [.retry("retry when nothing is writing to the file")])
  }
}
