package import ForgeModel
internal import FoundationEssentials
package import SystemPackage

/// An unlinked temporary file for bytes that are read several times, such as once for each node.
package final class Spool: Sendable {
  package let file: FileDescriptor

  private static let pieceSize = 256 * 1024

  /// `$TMPDIR`, or else `/var/tmp`, which is on disk and not in memory.
  package static var directory: String {
    ProcessInfo.processInfo.environment["TMPDIR"] ?? "/var/tmp"
  }

  package init() throws(ForgeError) {
    let directory = Self.directory
    let path = "\(directory)/dcosforge-\(UUID())"
    do {
      file = try FileDescriptor.open(
        FilePath(path), .readWrite, options: [.create, .exclusiveCreate, .closeOnExec],
        permissions: .ownerReadWrite)
    } catch {
      throw Self.fault("\(error)", directory)
    }
    try? FileManager.default.removeItem(atPath: path)
  }

  deinit { try? file.close() }

  package func write(_ bytes: [UInt8]) throws(ForgeError) {
    do {
      try file.writeAll(bytes)
    } catch {
      throw Self.fault("\(error)")
    }
  }

  package func take(_ source: FileDescriptor) throws(ForgeError) {
    while true {
      let piece: [UInt8]
      do {
        piece = try unsafe [UInt8](unsafeUninitializedCapacity: Self.pieceSize) { room, count in
          count = try unsafe source.read(into: UnsafeMutableRawBufferPointer(room))
        }
      } catch {
        throw ForgeError(.configuration, "standard input cannot be read", observed: "\(error)")
      }
      if piece.isEmpty { return }
      try write(piece)
    }
  }

  /// Returns a source that reads from the beginning. The spool must outlive all its readers.
  package func content() throws(ForgeError) -> ByteSource {
    do {
      return .file(
        path: "/proc/self/fd/\(file.rawValue)", size: try file.seek(offset: 0, from: .end))
    } catch {
      throw Self.fault("\(error)")
    }
  }

  private static func fault(_ observed: String, _ place: String = "") -> ForgeError {
    ForgeError(
      .configuration, "a temporary file cannot be written", on: place, observed: observed,
      next: [.external(.changeArguments, "set TMPDIR to a directory with more free space")])
  }
}
