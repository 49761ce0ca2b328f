package import ForgeModel
package import ForgeNodeProtocol
import ForgePrograms
import ForgeSupport
import FoundationEssentials
import Glibc
import Subprocess
import SystemPackage

/// The packages from which `recover-installer` rebuilds an installer, in a directory next to it.
/// Each `ID.tar.xz` has an `ID.tar.xz.done` with the digest of the package's files and the
/// archive's checksum, so a later run reuses only complete and unchanged packages.
package final class InstallerParts: Sendable {
  /// A function that receives the next bytes of a tar archive.
  package typealias Writer = @Sendable ([UInt8]) async throws(ForgeError) -> Void

  package let directory: String
  private let path: String
  private let lock: FileDescriptor

  /// Prepares the directory. Throws if an installer exists at `path` or another run writes it.
  package init(for path: String) throws(ForgeError) {
    self.path = path
    directory = path + ".dcosforge-partial"
    guard (try? FileManager.default.attributesOfItem(atPath: path)) == nil else {
      throw ForgeError(
        .refused, "already exists", on: path, next: [.external(.changeArguments, "name a new file")]
      )
    }
    do {
      guard unsafe mkdir(directory, 0o700) == 0 || errno == EEXIST else {
        throw Errno(rawValue: errno)
      }
      lock = try .open(
        FilePath(directory), .readOnly, options: [.directory, .noFollow, .closeOnExec])
    } catch {
      throw Self.unwritable(path, error)
    }
    var status = stat()
    guard unsafe fstat(lock.rawValue, &status) == 0, status.st_uid == geteuid() else {
      throw ForgeError(
        .refused, "belongs to another user", on: directory,
        next: [.external(.changeArguments, "name another file")])
    }
    guard flock(lock.rawValue, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
      throw ForgeError(
        .locked, "another run is writing it", on: path, next: [.retry("wait for that run")])
    }
  }

  deinit { try? lock.close() }

  package func removeIfEmpty() { unsafe rmdir(directory) }

  /// Returns the checksum of a package's archive if an earlier run has stored it completely.
  package func finished(_ package: ComparedPackage) -> SHA256Sum? {
    let archive = "\(directory)/\(package.id.archivePath)"
    guard let note = try? String(contentsOfFile: archive + ".done", encoding: .utf8),
      let sum = try? Artifacts.digest(ofFile: archive, what: "")
    else { return nil }
    return note == "\(package.digest) \(sum)" ? sum : nil
  }

  /// Throws unless there is space for both the packages and the assembled installer.
  package func checkSpace(for missing: [ComparedPackage], of all: [ComparedPackage])
    throws(ForgeError)
  {
    // xz compresses programs and Java archives to about 40% of their size.
    let needed = ByteCount(bytes: (missing + all).reduce(0) { $0 + $1.size } / 5 * 2)
    guard let free = DirectoryInfo(path: directory).room, free < needed else { return }
    throw ForgeError(
      .configuration, "not enough space for the installer", on: path,
      observed: "about \(needed.rounded) needed, \(free.rounded) free",
      next: [.external(.changeArguments, "free up space, or name a file on another file system")])
  }

  /// Compresses and stores the tar archive that `read` writes, and returns the file's checksum.
  package func add(
    _ package: ComparedPackage, read: (@escaping Writer) async throws(ForgeError) -> Void
  ) async throws(ForgeError) -> SHA256Sum {
    let archive = "\(directory)/\(package.id.archivePath)"
    do {
      try FileManager.default.createDirectory(
        atPath: "\(directory)/packages/\(package.id.name)", withIntermediateDirectories: true)
      // Unlink the old file, because the xz process of a killed run may still be writing to it.
      try? FileManager.default.removeItem(atPath: archive)
      try await run("xz", ["-1", "--threads=0"], appendingTo: archive, read)
      let sum = try Artifacts.digest(ofFile: archive, what: "the package")
      try Data("\(package.digest) \(sum)".utf8).write(to: URL(filePath: archive + ".done"))
      return sum
    } catch {
      throw Self.unwritable(path, error)
    }
  }

  /// Writes the installer from its script and the packages, and then deletes the packages.
  package func assemble(
    _ sums: [(id: PackageID, sum: SHA256Sum)], script: (_ payload: SHA256Sum) -> String
  ) async throws(ForgeError) -> (sum: SHA256Sum, size: ByteCount) {
    let list = Array(sums.map { "\($0.sum)  \($0.id.archivePath)\n" }.joined().utf8)
    let whole = directory + "/installer"
    do {
      try Data(list).write(to: URL(filePath: directory + "/SHA256SUMS"))
      let head = try AtomicFile(at: whole)
      try head.write(Array(script(SHA256Sum(hashing: list)).utf8))
      try head.finish(mode: 0o777)
      let options = ["-c", "-f", "-", "--owner=0", "--group=0", "--numeric-owner", "--mode=644"]
      try await run(
        "tar", options + ["-C", directory, "SHA256SUMS"] + sums.map(\.id.archivePath),
        appendingTo: whole, durably: true)
      let sum = try Artifacts.digest(ofFile: whole, what: "the installer")
      let size = try FileManager.default.attributesOfItem(atPath: whole)[.size] as? UInt64 ?? 0
      // moveItem refuses to replace a file that has appeared in the meantime.
      try FileManager.default.moveItem(atPath: whole, toPath: path)
      try? FileManager.default.removeItem(atPath: directory)
      return (sum, ByteCount(bytes: Int64(size)))
    } catch {
      unsafe unlink(whole)
      throw Self.unwritable(path, error)
    }
  }

  private func run(
    _ program: String, _ arguments: [String], appendingTo path: String, durably: Bool = false,
    _ read: (@escaping Writer) async throws(ForgeError) -> Void = { _ in }
  ) async throws {
    let file = try FileDescriptor.open(
      FilePath(path), .writeOnly, options: [.create, .append, .closeOnExec],
      permissions: .ownerReadWrite)
    defer { try? file.close() }
    var failure: ForgeError?
    let result = try await Subprocess.run(
      .program(program, arguments), input: .inputWriter,
      output: .fileDescriptor(file, closeAfterSpawningProcess: false),
      error: .string(limit: 1 << 16)
    ) { process in
      let input = process.standardInputWriter
      do throws(ForgeError) {
        try await read { (bytes) async throws(ForgeError) in
          guard (try? await input.write(bytes)) == nil else { return }
          throw ForgeError(.configuration, "\(program) stopped reading")
        }
      } catch {
        failure = error
      }
      try? await input.finish()
    }
    try Task.checkCancellation()
    // Report the child process's own error first. A cause such as a full disk also explains a
    // failure to write to its input.
    guard result.terminationStatus.isSuccess else {
      let complaint = ReportText.tail(result.standardError, lines: 4)
      throw Self.unwritable(self.path, complaint.isEmpty ? "\(program) was killed" : complaint)
    }
    if let failure { throw failure }
    guard !durably || fsync(file.rawValue) == 0 else { throw Errno(rawValue: errno) }
  }

  private static func unwritable(_ path: String, _ cause: Any) -> ForgeError {
    switch cause {
    case let error as ForgeError: error
    case is CancellationError: .stopped
    case let error as SubprocessError where error.code == .executableNotFound:
      ForgeError(
        .configuration, "xz and GNU tar are required",
        next: [.external(.configureHost, "install xz-utils and tar")])
    default:
      ForgeError(
        .configuration, "cannot be written", on: path, observed: "\(cause)",
        next: [
          .external(
            .changeArguments, "check that the directory exists, is writable and has free space")
        ])
    }
  }
}
