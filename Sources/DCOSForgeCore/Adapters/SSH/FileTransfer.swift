import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// The shell scripts that run on the node during a file transfer.
private enum Transfer {
  enum ExitCode {
    static let damaged: Int32 = 93
    static let directory: Int32 = 94
  }

  /// The limit on an upload's output, in bytes. Normally there is at most one error line.
  static let outputLimit = 64 << 10

  /// A script that writes a file atomically, and creates any missing parent directories.
  ///
  /// Its arguments are the path, the size and the mode. Its input is the content, followed by the
  /// content's SHA-256 and a newline. `head -c` consumes exactly the content, so that the checksum
  /// can follow it and the sender reads the content only once.
  ///
  /// A symbolic link's target is replaced, as with `cp`. The `-f` test makes the kernel follow the
  /// link, and it refuses one that another user has placed in a world-writable directory.
  ///
  /// A SIGHUP at any time removes the temporary file, whose name is known before it exists. `head`
  /// runs in the background, because a signal interrupts `wait` but not a foreground program, and a
  /// shell loses a signal that arrives between `fork` and `exec`. It writes to an open descriptor,
  /// so it cannot recreate the file. Both traps remove the file, because a signal that arrives
  /// while the shell is exiting skips the `EXIT` trap.
  static let receive = """
    p=$1
    refuse() { echo "$1" >&2; exit 1; }
    [ ! -d "$p" ] || { echo "it is a directory" >&2; exit \(ExitCode.directory); }
    if [ -f "$p" ]; then
      if [ -L "$p" ]; then p=$(readlink -e -- "$p") || exit 1; fi
    elif [ -e "$p" ] || [ -L "$p" ]; then
      refuse "not a regular file"
    fi
    case $p in */) refuse "the path names a directory" ;; */*) d=${p%/*}/ ;; *) d=./ ;; esac
    [ -d "$d" ] || (umask 022; mkdir -p -- "$d") || exit 1
    umask 077
    t=$d.${p##*/}.$$
    gone='trap "" HUP INT TERM; rm -f -- "$t"'
    trap "$gone" EXIT
    trap "$gone; exit 1" HUP INT TERM
    if [ -e "$t" ] || [ -L "$t" ]; then rm -f -- "$t" || exit 1; fi
    set -C && exec 3>"$t" 4<&0 || exit 1
    head -c "$2" <&4 >&3 & wait $! || exit 1
    exec 3>&- 4<&-
    IFS= read -r want || exit 1
    have=$(sha256sum <"$t") || exit 1
    have=${have%% *}
    [ "$have" = "$want" ] || { echo "SHA-256 is $have, expected $want" >&2; exit 93; }
    chmod -- "$3" "$t" || exit 1
    sync -- "$t" 2>/dev/null || sync
    mv -f -T -- "$t" "$p" || exit 1
    trap - EXIT
    sync -- "$d" 2>/dev/null || sync
    """

  /// A script that prints a line with a regular file's size and mode, then its content, and then
  /// the SHA-256. Standard error carries none of these, because sudo may print warnings there. A
  /// growing file is read only up to its initial size. A file that reports no size, as in `/proc`,
  /// may differ between two reads, so it has no checksum.
  static let send = """
    [ ! -d "$1" ] || { echo "it is a directory" >&2; exit \(ExitCode.directory); }
    about=$(stat -L -c '%s %a' -- "$1") || exit 1
    [ -f "$1" ] || { echo "not a regular file" >&2; exit 1; }
    size=${about% *}
    echo "$about"
    if [ "$size" -eq 0 ]; then exec cat -- "$1"; fi
    head -c "$size" -- "$1" || exit 1
    sum=$(head -c "$size" -- "$1" | sha256sum) && printf %s "${sum%% *}"
    """
}

extension CommandChannel {
  private func rootShell(_ script: String, _ words: [String]) throws(ForgeError) -> String {
    endpoint.sudo
      + (try ShellCommand.line(["sh", "-c", script, "sh"] + words))
  }

  /// Writes a file atomically, and creates missing directories with mode 0755. Throws a
  /// `configuration` error if the local file is unreadable, and a `step` error if the remote one
  /// cannot be written, with disposition `retry` if the content arrived corrupted.
  package func upload(
    _ content: ByteSource, to path: String, mode: UInt16, timeout: Duration,
    progress: (@Sendable (Int64) -> Void)?
  ) async throws(ForgeError) {
    let line = try rootShell(
      Transfer.receive, [path, String(content.count), String(mode & 0o7777, radix: 8)])
    let outcome = try await perform(
      line, input: InputReader(content, trailer: .checksum, progress: progress),
      limit: Transfer.outputLimit, isPrivileged: true, timeout: timeout)
    guard outcome.status != .exited(0) else { return }
    let said = CommandResult(outcome).standardError
    throw ForgeError(
      .step, "\(path) cannot be written", on: endpoint.node.description,
      observed: said.isEmpty ? "\(outcome.status)" : SSHErrors.oneLine(said),
      next: [.external(.fixNode, NodeReport.sudoAdvice(said))],
      disposition: outcome.status == .exited(Transfer.ExitCode.damaged) ? .retry : .afterFix,
      code: outcome.status == .exited(Transfer.ExitCode.directory) ? .isDirectory : nil)
  }

  /// Reads a regular file in chunks. Throws as soon as the node sends more than it announced.
  package func download(
    _ path: String, timeout: Duration,
    receive: @escaping @Sendable (RemoteFile, [UInt8]) throws(ForgeError) -> Void
  ) async throws(ForgeError) -> RemoteFile {
    @Sendable func refuse(
      _ observed: String, _ disposition: ForgeError.Disposition
    ) -> ForgeError {
      ForgeError(
        .step, "\(path) cannot be read", on: endpoint.node.description, observed: observed,
        next: [.external(.fixNode, NodeReport.sudoAdvice(observed))], disposition: disposition)
    }
    let incoming = Locked(IncomingFile())
    let outcome = try await perform(
      rootShell(Transfer.send, [path]), collectsOutput: false, isPrivileged: true, timeout: timeout
    ) { (chunk) throws(ForgeError) in
      let taken: (RemoteFile, [UInt8])?
      do throws(IncomingFile.Refusal) {
        taken = try incoming.withLock { (file) throws(IncomingFile.Refusal) in
          try file.take(chunk)
        }
      } catch {
        throw refuse(error.reason, .final)
      }
      guard let (file, piece) = taken else { return }
      try receive(file, piece)
    }
    let (came, isIntact, said) = incoming.withLock { ($0.file, $0.isIntact, $0.said) }
    guard outcome.status == .exited(0), let file = came else {
      var error = refuse(said.isEmpty ? "\(outcome.status)" : said, .afterFix)
      if outcome.status == .exited(Transfer.ExitCode.directory) { error.code = .isDirectory }
      throw error
    }
    guard file.size == 0 || isIntact else {
      throw refuse("the file changed while being read", .retry)
    }
    return file
  }
}

/// A parser of the node's output during ``CommandChannel/download(_:timeout:receive:)``.
struct IncomingFile: ~Copyable {
  struct Refusal: Error {
    var reason: String
  }

  private static let standardErrorLimit = 4096
  /// The limit on the header line with the file's size and mode, in bytes.
  private static let headLimit = 64
  /// The length of a SHA-256 in hexadecimal.
  private static let sumLength = 64
  /// The byte limit for a file that reports a size of 0, as those in `/proc` and `/sys` do.
  static let unsizedLimit: Int64 = 16 << 20

  private(set) var file: RemoteFile?
  private var head: [UInt8] = []
  private var announcedSum: [UInt8] = []
  private var errors: [UInt8] = []
  private var hash = SHA256()
  private var count: Int64 = 0

  /// The end of standard error.
  var said: String { SSHErrors.oneLine(String(decoding: errors, as: UTF8.self)) }
  var isIntact: Bool { announcedSum.elementsEqual(SHA256Sum(hash).description.utf8) }

  /// Consumes a chunk, and returns the file's attributes with any content that the chunk has.
  mutating func take(_ chunk: OutputChunk) throws(Refusal) -> (RemoteFile, [UInt8])? {
    switch chunk {
    case .standardError(let bytes):
      errors.append(bytes, keepingLast: Self.standardErrorLimit)
      return nil
    case .standardOutput(let bytes):
      if let file { return try take(bytes, of: file) }
      head += bytes
      guard let end = head.prefix(Self.headLimit).firstIndex(of: 0x0A) else {
        guard head.count < Self.headLimit else { throw Self.missingHeader }
        return nil
      }
      let words = String(decoding: head[..<end], as: UTF8.self).split(separator: " ")
      guard words.count == 2, let size = NodeNumbers.Size.read(words[0]),
        let mode = UInt16(words[1], radix: 8)
      else { throw Self.missingHeader }
      let file = RemoteFile(size: size, mode: mode & 0o777)
      self.file = file
      let piece = Array(head[(end + 1)...])
      head = []
      return try take(piece, of: file)
    }
  }

  private mutating func take(
    _ bytes: [UInt8], of file: RemoteFile
  ) throws(Refusal) -> (RemoteFile, [UInt8])? {
    var piece = bytes
    let room = Int((file.size == 0 ? Self.unsizedLimit : file.size) - count)
    if piece.count > room {
      announcedSum += piece[room...]
      piece.removeSubrange(room...)
    }
    count += Int64(piece.count)
    guard announcedSum.count <= (file.size == 0 ? 0 : Self.sumLength) else {
      throw Refusal(
        reason: file.size == 0
          ? "the file reports no size and is larger than \(Self.unsizedLimit >> 20) MiB"
          : "the node sent more than the announced \(file.size) bytes")
    }
    hash.update(piece.span)
    return piece.isEmpty ? nil : (file, piece)
  }

  private static let missingHeader = Refusal(
    reason: "the node did not send the file's size and mode")
}

extension SSHErrors {
  static func oneLine(_ text: String) -> String {
    text.split(whereSeparator: \.isNewline).suffix(3).joined(separator: " / ")
  }
}
