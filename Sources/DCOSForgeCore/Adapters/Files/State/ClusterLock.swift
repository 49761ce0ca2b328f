import ForgeEvents
import ForgeKeys
package import ForgeModel
import ForgePlanning
package import ForgePorts
import ForgeSupport
internal import FoundationEssentials
internal import Glibc
internal import SystemPackage

/// An exclusive `flock` on a cluster's state directory, which ends when its process dies.
package struct ClusterLock: ~Copyable {
  /// The identity of this lock, as stored in the run's lease. A run that finds a lease with its own
  /// origin knows that the holder is dead, because two runs cannot hold the same lock. The value is
  /// a digest of the kernel's boot ID and the lock file's device and inode. Cloned machines share
  /// machine IDs, paths and contents, but not this digest.
  package let origin: String
  private let file: FileDescriptor

  /// Acquires the lock by `deadline`, or throws a `locked` error that names the holder.
  package init(
    _ directory: StateDirectory, holder: LockHolder, until deadline: Moment, clock: any ForgeClock,
    report: (String) -> Void = { _ in }
  ) async throws(ForgeError) {
    try directory.make()
    let path = directory.path + "/lock"
    guard let (file, _) = try PrivateFile.open(path, for: .updating) else {
      throw ForgeError(.configuration, "the lock file cannot be created", on: path)
    }
    var other: String {
      let text = (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
      return text.split(whereSeparator: \.isNewline).joined()
    }
    var nextReport = clock.now.advanced(by: .seconds(1))
    while flock(file.rawValue, LOCK_EX | LOCK_NB) != 0 {
      let cause = errno
      guard cause == EWOULDBLOCK || cause == EINTR else {
        try? file.close()
        throw Self.unsupported(cause, on: path)
      }
      guard clock.now < deadline, (try? await clock.sleep(for: .milliseconds(200))) != nil else {
        try? file.close()
        throw .locked(by: other, on: directory.path)
      }
      if clock.now >= nextReport {
        report("waiting for \(other.isEmpty ? "another run" : other) …")
        nextReport = clock.now.advanced(by: .seconds(60))
      }
    }
    self.file = file
    origin = Self.origin(of: file)
    do {
      _ = ftruncate(file.rawValue, 0)
      try file.writeAll(toAbsoluteOffset: 0, "\(holder)\n".utf8)
    } catch {
      // A failure to write the holder's description is ignored, because the lock works without it.
      // Another run's `locked` error merely loses detail.
    }
  }

  static func checkSupport(at path: String) throws(ForgeError) {
    guard let file = try? FileDescriptor.open(FilePath(path), .readOnly, options: .closeOnExec)
    else { return }
    defer { try? file.close() }
    guard flock(file.rawValue, LOCK_SH | LOCK_NB) != 0, case let cause = errno, cause != EWOULDBLOCK
    else { return }
    throw unsupported(cause, on: path)
  }

  private static func unsupported(_ cause: Int32, on path: String) -> ForgeError {
    ForgeError(
      .configuration, "the state directory's file system cannot lock files", on: path,
      observed: Errno(rawValue: cause).description,
      next: [
        .external(.configureHost, "on NFS, start the lock service"),
        .retry("move the state directory to a local disk, and name it", with: "--state-dir"),
      ])
  }

  private static func origin(of file: FileDescriptor) -> String {
    var facts = stat()
    guard
      let boot = try? String(contentsOfFile: "/proc/sys/kernel/random/boot_id", encoding: .utf8),
      unsafe fstat(file.rawValue, &facts) == 0
    else {
      // Fall back on a random identifier for this lock. It matches no existing lease, so the run
      // has to wait for a dead run's lease to expire.
      return UUID().uuidString.lowercased()
    }
    return ClusterIdentity.uuid("lock", boot, "\(facts.st_dev)", "\(facts.st_ino)")
  }

  package consuming func release() {}

  deinit {
    // Unlock explicitly, because a child process that is being spawned right now has a copy of the
    // descriptor, and closing would not release the lock.
    _ = flock(file.rawValue, LOCK_UN)
    try? file.close()
  }
}

extension LockHolder: CustomStringConvertible {
  /// Returns the current process as a holder. Under sudo, the user is the one who invoked sudo.
  package static func current(_ command: String, clock: any ForgeClock) -> LockHolder {
    let process = ProcessInfo.processInfo
    return LockHolder(
      user: (process.environment["SUDO_USER"] ?? process.userName).printable,
      host: process.hostName.printable, pid: process.processIdentifier, command: command,
      since: clock.wallMilliseconds)
  }

  /// Text such as `alice@desk, pid 4711, up since 2026-03-02T09:12:44.120Z`.
  package var description: String {
    "\(user)@\(host), pid \(pid), \(command) since \(EventRecord.iso(since))".printable
  }
}

extension ForgeError {
  package static func locked(by holder: String, on subject: String) -> ForgeError {
    ForgeError(
      .locked, "the cluster is locked by another run", on: subject, observed: holder,
      next: [.retry("wait for that run", with: "--lock-timeout 1h")])
  }
}
