import ForgeKeys
package import ForgeModel
import ForgeSupport
internal import Glibc
internal import SystemPackage

/// The append-only record of runs: one ``EventRecord`` a line, each on the disk before the next
/// thing happens.
///
/// It explains a run afterwards; what is true is asked from the world.
package final class Journal: Sendable {
  private let file: FileDescriptor
  private let path: String
  private let failure = Locked<ForgeError?>(nil)

  /// Opens a journal for appending, made with mode 0600 when there is none.
  ///
  /// A line that a crash tore is closed first, so that the next record stands on a line of its own.
  package convenience init(path: String) throws(ForgeError) {
    guard let (file, size) = try PrivateFile.open(path, for: .appending) else {
      throw ForgeError(
        .configuration, "the journal cannot be created", on: path,
        advice: "choose another directory with --state-dir")
    }
    self.init(file, path: path)
    do {
      if size > 0 {
        var last: [UInt8] = [0]
        _ = try unsafe last.withUnsafeMutableBytes { bytes in
          try unsafe file.read(fromAbsoluteOffset: size - 1, into: bytes)
        }
        if last[0] != UInt8(ascii: "\n") { try file.writeAll([UInt8(ascii: "\n")]) }
      }
    } catch let error as Errno where error == .noSpace || error == .diskQuotaExceeded {
      // A full disk tore that line, and this run may be the one that frees space.
      failure.withLock { $0 = unwritable(error) }
    } catch {
      throw ForgeError(
        .configuration, "the journal cannot be opened", on: path, observed: "\(error)",
        advice: "check the directory's permissions, or choose another with --state-dir")
    }
  }

  init(_ file: FileDescriptor, path: String) {
    self.file = file
    self.path = path
  }

  deinit { try? file.close() }

  /// Appends an event and waits until it is on the disk.
  ///
  /// Progress is not waited for: it comes by the second, and nothing depends on it.
  package func append(_ event: Event) {
    let isProgress = if case .stepProgress = event.kind { true } else { false }
    // Whoever reads it later gives their own options.
    let line = AdvisedOptions.$current.withValue(.init()) { EventRecord(event).json + "\n" }
    failure.withLock { failure in
      guard failure == nil else { return }
      do {
        try file.writeAll(line.utf8)
        if !isProgress, fsync(file.rawValue) != 0 { throw Errno(rawValue: lastErrorNumber()) }
      } catch {
        failure = unwritable(error)
      }
    }
  }

  private func unwritable(_ error: any Error) -> ForgeError {
    ForgeError(
      .internalFault, "the journal cannot be written", on: path, observed: "\(error)",
      next: [.freeLocalSpace])
  }

  /// Why records could not be written, if so; the run itself goes on without them.
  package var fault: ForgeError? { failure.withLock(\.self) }
}

/// `errno`, read before any suspension.
private func lastErrorNumber() -> Int32 { errno }
