import ForgeKeys
package import ForgeModel
import ForgeSupport
internal import Glibc
internal import SystemPackage

/// A file with one ``EventRecord`` per line. It only explains past runs; the cluster's state is
/// always read from the hypervisors and the nodes.
package final class Journal: Sendable {
  private let file: FileDescriptor
  private let path: String
  private let failure = Locked<ForgeError?>(nil)

  /// Opens the journal, or creates it with mode 0600. A last line that a crash left incomplete is
  /// terminated, so that the next record starts on its own line.
  package convenience init(path: String) throws(ForgeError) {
    guard let (file, size) = try PrivateFile.open(path, for: .appending) else {
      throw ForgeError(
        .configuration, "the journal cannot be created", on: path,
        next: [.external(.changeArguments, "choose another directory with --state-dir")])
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
      // Do not throw on a full disk, because this run may be the one that frees space.
      failure.withLock { $0 = unwritable(error) }
    } catch {
      throw ForgeError(
        .configuration, "the journal cannot be opened", on: path, observed: "\(error)",
        next: [
          .external(
            .changeArguments,
            "check the directory's permissions, or choose another with --state-dir")
        ])
    }
  }

  init(_ file: FileDescriptor, path: String) {
    self.file = file
    self.path = path
  }

  deinit { try? file.close() }

  /// Appends an event and syncs it to disk. Progress events are not synced, because they arrive
  /// every second and nothing depends on them.
  package func append(_ event: Event) {
    let isProgress = if case .stepProgress = event.kind { true } else { false }
    // Record the suggested commands without this run's `-c` and `--state-dir` options, because the
    // command that later reads the journal adds its own.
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

  /// The first write error, after which the run continues without a journal.
  package var fault: ForgeError? { failure.withLock(\.self) }
}

/// Reads `errno` in a synchronous function, so that no suspension can change it first.
private func lastErrorNumber() -> Int32 { errno }
