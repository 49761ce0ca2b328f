import ForgeModel
import ForgePorts
import ForgeSupport
import SystemPackage

/// A reader of a remote command's standard input, one chunk at a time.
final class InputReader {
  enum Trailer {
    case none
    /// The content's SHA-256 in hexadecimal, and a newline.
    case checksum
  }

  private static let chunkSize = 256 * 1024

  private let source: ByteSource
  private var head: [UInt8]
  private let live: CommandInput.Source?
  private let trailer: Trailer
  private let progress: (@Sendable (Int64) -> Void)?
  private var file: FileDescriptor?
  private var position: Int64 = 0
  private var hash = SHA256()

  init(
    _ source: ByteSource, after head: [UInt8] = [], before live: CommandInput.Source? = nil,
    trailer: Trailer = .none, progress: (@Sendable (Int64) -> Void)? = nil
  ) {
    self.source = source
    self.head = head
    self.live = live
    self.trailer = trailer
    self.progress = progress
  }

  deinit { try? file?.close() }

  /// The closure that waits for the next chunk, once only live input is left.
  var awaitNext: (@Sendable () async -> InputChunk)? {
    guard let live, head.isEmpty, position == source.count else { return nil }
    return {
      let bytes = await live()
      return InputChunk(bytes: bytes, isLast: bytes.isEmpty)
    }
  }

  /// Returns the next chunk. If the file is unreadable or has the wrong size or checksum, this
  /// throws, and the trailer is never sent.
  func next() throws(ForgeError) -> InputChunk {
    var chunk = try read()
    position += Int64(chunk.count)
    if trailer == .checksum { hash.update(chunk.span) }
    if !chunk.isEmpty { progress?(position) }
    let isLast = position == source.count
    if isLast, trailer == .checksum {
      try source.check(hash, .configuration)
      chunk += Array("\(SHA256Sum(hash))\n".utf8)
    }
    defer { head = [] }
    return InputChunk(bytes: head + chunk, isLast: isLast && live == nil)
  }

  private func read() throws(ForgeError) -> [UInt8] {
    let wanted = Int(min(Int64(Self.chunkSize), source.count - position))
    switch source {
    case .bytes(let bytes): return Array(bytes[Int(position)..<Int(position) + wanted])
    case .file(let path, _, _):
      do {
        let open =
          try file
          ?? FileDescriptor.open(
            FilePath(path), .readOnly, options: [.closeOnExec])
        file = open
        let chunk = try unsafe [UInt8](unsafeUninitializedCapacity: wanted) { buffer, count in
          count = try unsafe open.read(into: UnsafeMutableRawBufferPointer(buffer))
        }
        guard wanted == 0 || !chunk.isEmpty else {
          throw ForgeError(
            .configuration, "the file was truncated during the transfer", on: path,
            observed: "\(position) of \(source.count) bytes")
        }
        return chunk
      } catch let error as ForgeError {
        throw error
      } catch {
        throw ForgeError(
          .configuration, "a file cannot be read", on: path, observed: "\(error)")
      }
    }
  }
}
