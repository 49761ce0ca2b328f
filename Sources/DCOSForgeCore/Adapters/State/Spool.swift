package import ForgeModel
internal import FoundationEssentials
package import SystemPackage

/// Bytes that are read several times, such as by each node: on disk, in a file without a name that
/// is gone with the process.
package final class Spool: Sendable {
  /// Where they are written to and read from.
  package let file: FileDescriptor

  private static let pieceSize = 256 * 1024

  /// Where it lies: `$TMPDIR`, else `/var/tmp`, which is no memory.
  package static var directory: String {
    ProcessInfo.processInfo.environment["TMPDIR"] ?? "/var/tmp"
  }

  /// Makes an empty one; throws category `configuration`, as the other functions do.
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

  /// Adds bytes.
  package func write(_ bytes: [UInt8]) throws(ForgeError) {
    do {
      try file.writeAll(bytes)
    } catch {
      throw Self.fault("\(error)")
    }
  }

  /// Adds all that a descriptor gives until its end.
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

  /// What it holds, from its beginning; it must outlive its readers.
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
      advice: "set TMPDIR to a directory with more free space")
  }
}
