package import ForgeModel
import ForgeSupport
internal import FoundationEssentials
internal import Glibc
package import SystemPackage

/// A local file that is written under a temporary name, and removed unless it is finished. A
/// symbolic link's target is replaced, as with `cp`. Anything but a regular file is refused.
package final class AtomicFile: Sendable {
  /// The temporary file.
  package let file: FileDescriptor
  private let path: String
  private let target: String
  private let temporary: String
  private let replaces: Bool
  private let written = Locked<Int64>(0)
  private let isOpen = Locked(true)

  /// Without `replacing`, finishing is refused if the path exists by then.
  package init(at path: String, replacing: Bool = true) throws(ForgeError) {
    self.path = path
    replaces = replacing
    target = try Self.place(path)
    let parts = target.split(separator: "/", omittingEmptySubsequences: false)
    temporary =
      (parts.dropLast() + [".\(parts.last ?? "").dcosforge-\(UUID().uuidString.prefix(8))"])
      .joined(separator: "/")
    do {
      file = try FileDescriptor.open(
        FilePath(temporary), .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec],
        permissions: .ownerReadWrite)
    } catch {
      throw Self.fault(path, "\(error)")
    }
    // The lock ends with the process, and so tells a file that is being written from a leftover.
    flock(file.rawValue, LOCK_EX | LOCK_NB)
  }

  deinit { discard() }

  /// Removes the temporary files that this user's killed runs have left in a directory.
  package static func removeLeftovers(in directory: String) {
    for name in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    where name.hasPrefix(".") && name.dropLast(8).hasSuffix(".dcosforge-")
      && name.suffix(8).allSatisfy(\.isHexDigit)
    {
      let path = "\(directory)/\(name)"
      // NFS locks only a file that is open for writing.
      let descriptor = unsafe open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
      guard descriptor >= 0 else { continue }
      var status = stat()
      let isLeftover =
        unsafe fstat(descriptor, &status) == 0 && status.st_uid == geteuid()
        && flock(descriptor, LOCK_EX | LOCK_NB) == 0
      Glibc.close(descriptor)
      if isLeftover { unsafe unlink(path) }
    }
  }

  /// Renames a file, unless the new path exists.
  package static func move(_ path: String, toNew target: String) throws(Errno) {
    guard unsafe link(path, target) != 0 else {
      unsafe unlink(path)
      return
    }
    // Some shares have no hard links, but all can create a file exclusively.
    let placeholder = unsafe open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard placeholder >= 0 else { throw Errno(rawValue: errno) }
    Glibc.close(placeholder)
    guard unsafe rename(path, target) != 0 else { return }
    let fault = Errno(rawValue: errno)
    unsafe unlink(target)
    throw fault
  }

  package static func existing(_ path: String) -> ForgeError {
    ForgeError(
      .refused, "already exists", on: path,
      next: [.external(.moveForeignObject, "name a new file, or move that one away")])
  }

  /// Appends the bytes, and returns the total written so far.
  @discardableResult
  package func write(_ piece: [UInt8]) throws(ForgeError) -> Int64 {
    do {
      try file.writeAll(piece)
    } catch {
      throw Self.fault(path, "\(error)")
    }
    return written.withLock { count in
      count += Int64(piece.count)
      return count
    }
  }

  /// Renames the file into place with `mode` less the umask, flushes it and its directory, and
  /// returns the bytes written. If the file system keeps another mode, that is a warning.
  @discardableResult
  package func finish(mode: UInt16) throws(ForgeError) -> Int64 {
    try finish(exactMode: mode_t(mode & 0o777) & ~Self.mask)
  }

  /// Finishes with the group and the mode of the file that it replaces, less the bits in `closing`.
  /// A new file gets `mode`.
  package func finishKeepingMode(closing: UInt16, else mode: UInt16) throws(ForgeError) {
    var old = stat()
    guard unsafe stat(target, &old) == 0 else {
      try finish(mode: mode)
      return
    }
    let keepsGroup = fchown(file.rawValue, .max, old.st_gid) == 0
    _ = try finish(exactMode: old.st_mode & (keepsGroup ? 0o777 : 0o707) & ~mode_t(closing))
  }

  private func finish(exactMode mode: mode_t) throws(ForgeError) -> Int64 {
    // Some shares refuse this and others ignore it, so only the mode that is read back counts.
    fchmod(file.rawValue, mode)
    // The lock must last until the move, or another run would take the file for a leftover.
    let lock = fcntl(file.rawValue, F_DUPFD_CLOEXEC, 0)
    defer { Glibc.close(lock) }
    do {
      try LocalFile.flush(file.rawValue, path)
      try close()
      if replaces {
        guard unsafe rename(temporary, target) == 0 else { throw Errno(rawValue: errno) }
      } else {
        try Self.move(temporary, toNew: target)
      }
    } catch Errno.fileExists {
      throw Self.existing(path)
    } catch {
      throw Self.fault(path, "\(error)")
    }
    try LocalFile.flushEntry(of: target)
    LocalFile.check(target, hasMode: mode)
    return written.withLock { $0 }
  }

  /// Finishes a large file on another thread, so that flushing it cannot delay the lease's renewal.
  package func finishOffPool(mode: UInt16) async throws(ForgeError) {
    let warn = LocalFile.warn
    let outcome = try await blocking {
      LocalFile.$warn.withValue(warn) {
        Result { () throws(ForgeError) in try self.finish(mode: mode) }
      }
    }
    _ = try outcome.get()
  }

  /// Removes the temporary file. This has no effect after ``finish(mode:)``.
  package func discard() {
    try? close()
    unsafe unlink(temporary)
  }

  private func close() throws {
    let wasOpen = isOpen.withLock { isOpen in
      defer { isOpen = false }
      return isOpen
    }
    if wasOpen { try file.close() }
  }

  package static func place(_ path: String) throws(ForgeError) -> String {
    var status = stat()
    // stat makes the kernel follow the link, and the kernel refuses a link that another user has
    // placed in a world-writable directory.
    guard unsafe stat(path, &status) == 0 else {
      let fault = Errno(rawValue: errno)
      guard fault == .noSuchFileOrDirectory else { throw Self.fault(path, "\(fault)") }
      guard unsafe lstat(path, &status) == 0 else { return path }
      throw Self.fault(path, "not a regular file")
    }
    guard status.st_mode & S_IFMT != S_IFDIR else { throw Self.fault(path, "it is a directory") }
    guard status.st_mode & S_IFMT == S_IFREG else {
      throw Self.fault(path, "not a regular file")
    }
    guard unsafe lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFLNK else { return path }
    return URL(filePath: path).resolvingSymlinksInPath().path
  }

  /// The umask, which is read only once, because reading it requires changing it temporarily.
  private static let mask: mode_t = {
    let mask = umask(0o077)
    umask(mask)
    return mask
  }()

  private static func fault(_ path: String, _ observed: String) -> ForgeError {
    ForgeError(
      .configuration, "cannot be written", on: path, observed: observed,
      next: [
        .external(
          .changeArguments, "check that the directory exists, is writable and has free space")
      ])
  }
}
