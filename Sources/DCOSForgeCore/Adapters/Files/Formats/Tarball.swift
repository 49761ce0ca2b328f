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

  /// Parses a line of tar's listing, such as `-rw------- 0/0 37 2026-01-01 00:00 "./name"`.
  private func member(_ line: String) throws(ForgeError) -> Member {
    let words = line.split(separator: " ")
    let quoted = line.split(separator: "\"")
    guard let type = line.first, words.count > 3, quoted.count > 1,
      // For a device, tar prints the major and minor numbers instead of a size.
      let size = "bc".contains(type) ? 0 : Int64(words[2]),
      // The content of anything but a file would be taken for the next lines.
      size == 0 || size > 0 && type == "-"
    else { throw corrupt("unexpected member: \(line.shortened(to: 200))") }
    let name = quoted[1].trimmingPrefix("./")
    return Member(type: type, size: size, name: String(name.dropLast(name.hasSuffix("/") ? 1 : 0)))
  }

  /// Unpacks the archive once. Each member goes to `begin`, before any of its content is read. The
  /// content of a regular file then goes to `each`, in at least one chunk.
  func read(
    _ begin: (Member) throws(ForgeError) -> Void,
    _ each: (Member, ArraySlice<UInt8>, _ isLast: Bool) -> Void
  ) async throws(ForgeError) {
    var line: [UInt8] = []
    var file: (member: Member, left: Int64)?
    // tar flushes a member's line before it writes the content (`print_header` in its list.c).
    let listing = ["-vv", "--index-file=/dev/stdout", "--numeric-owner", "--quoting-style=c"]
    try await run(["-xO", "--record-size=64K"] + listing) { (piece) throws(ForgeError) in
      var rest = piece[...]
      while !rest.isEmpty || file?.left == 0 {
        if let (member, left) = file {
          let part = rest.prefix(Int(left))
          rest = rest.dropFirst(part.count)
          file = part.count == left ? nil : (member, left - Int64(part.count))
          each(member, part, file == nil)
          continue
        }
        let end = rest.firstIndex(of: 0x0A)
        line += rest[..<(end ?? rest.endIndex)]
        guard line.count < 1 << 16 else { throw corrupt("a member's name is too long") }
        guard let end else { return }
        rest = rest[(end + 1)...]
        let member = try member(String(decoding: line, as: UTF8.self))
        line = []
        try begin(member)
        if member.type == "-" { file = (member, member.size) }
      }
    }
    guard file == nil, line.isEmpty else { throw corrupt("a member is shorter than its size") }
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
