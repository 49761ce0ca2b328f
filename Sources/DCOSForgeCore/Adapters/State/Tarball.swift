import ForgeModel
import ForgeNodeProtocol
import ForgePrograms
import ForgeSupport
import Glibc
import Subprocess

/// A plain or gzipped tar archive, read through GNU tar without writing to disk.
struct Tarball {
  struct Member {
    /// The first character of the mode in tar's listing, such as `-`, `d` or `l`.
    var type: Character
    var size: Int64
    /// The path in the archive, without a leading `./` or a trailing `/`.
    var name: String
  }

  let path: String

  var isPlain: Bool {
    let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    var magic = [UInt8](repeating: 0, count: 5)
    return unsafe pread(descriptor, &magic, 5, 257) == 5 && magic.elementsEqual("ustar".utf8)
  }

  func list(_ each: (Member) throws(ForgeError) -> Void) async throws(ForgeError) {
    var pending: [UInt8] = []
    try await run(["-tv", "--numeric-owner", "--quoting-style=c"]) { (piece) throws(ForgeError) in
      let lines = (pending + piece).split(separator: 10, omittingEmptySubsequences: false)
      pending = Array(lines.last ?? [])
      guard pending.count < 1 << 16 else { throw corrupt("a member's name is too long") }
      for line in lines.dropLast() { try each(try member(String(decoding: line, as: UTF8.self))) }
    }
  }

  /// Parses a line of tar's listing, such as `-rw------- 0/0 37 2026-01-01 00:00 "./name"`.
  private func member(_ line: String) throws(ForgeError) -> Member {
    let words = line.split(separator: " ")
    let quoted = line.split(separator: "\"")
    guard let type = line.first, words.count > 3, quoted.count > 1,
      // For a device, tar prints the major and minor numbers instead of a size.
      let size = type == "-" ? Int64(words[2]) : 0
    else { throw corrupt("unexpected member: \(line.shortened(to: 200))") }
    let name = quoted[1].trimmingPrefix("./")
    return Member(type: type, size: size, name: String(name.dropLast(name.hasSuffix("/") ? 1 : 0)))
  }

  /// Passes the contents of the regular files to `each` in chunks, with at least one chunk per
  /// file. `files` must list exactly the archive's regular files, in order.
  func read(
    _ files: [Member], _ each: (Member, ArraySlice<UInt8>, _ isLast: Bool) -> Void
  ) async throws(ForgeError) {
    var files = files[...]
    var offset = Int64(0)
    func take(_ piece: [UInt8]) throws(ForgeError) {
      var rest = piece[...]
      while let file = files.first, !rest.isEmpty || file.size == 0 {
        let part = rest.prefix(Int(file.size - offset))
        rest = rest.dropFirst(part.count)
        offset = offset + Int64(part.count)
        each(file, part, offset == file.size)
        if offset == file.size {
          files = files.dropFirst()
          offset = 0
        }
      }
      guard rest.isEmpty else { throw corrupt("it changed while it was read") }
    }
    try await run(["-xO"], take)
    try take([])
    guard files.isEmpty else { throw corrupt("it changed while it was read") }
  }

  private func run(
    _ options: [String], _ each: ([UInt8]) throws(ForgeError) -> Void
  ) async throws(ForgeError) {
    let options = options + (isPlain ? [] : ["-z"])
    let complaint: String
    do {
      let result = try await Subprocess.run(
        .program("tar", options + ["--force-local", "-f", path], detached: true),
        input: .none, output: .sequence, error: .string(limit: 1 << 20)
      ) { process in
        do {
          for try await buffer in process.standardOutput {
            try each(unsafe buffer.withUnsafeBytes { unsafe Array($0) })
          }
        } catch {
          try? process.send(signal: .kill)
          throw error
        }
      }
      if result.terminationStatus.isSuccess { return }
      complaint = ReportText.tail(result.standardError, lines: 4)
      // GNU tar exits with 2 for a corrupt archive, but also if it could not read the file or start
      // gzip.
      let isOwnFault = ["Cannot exec", "Cannot open", "Cannot read"].contains {
        complaint.contains($0)
      }
      if result.terminationStatus == .exited(2), !isOwnFault { throw corrupt(complaint) }
    } catch let error as ForgeError {
      throw error
    } catch {
      throw unreadable("\(error)")
    }
    throw unreadable(complaint)
  }

  private func unreadable(_ observed: String) -> ForgeError {
    ForgeError(
      .configuration, "cannot be verified", on: path, observed: observed,
      next: [
        .external(
          .configureHost, "the file must be readable, and GNU tar and gzip must be installed")
      ])
  }

  func corrupt(_ observed: String) -> ForgeError {
    ForgeError(
      .configuration, "the backup is truncated or corrupt", on: path, observed: observed,
      next: [.external(.provideFile, "use another copy or an earlier backup; nothing was changed")],
      disposition: .final,
      code: .backupCorrupt)
  }
}
