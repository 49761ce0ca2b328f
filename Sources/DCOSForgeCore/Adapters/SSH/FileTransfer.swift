import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// Contains the shell scripts that run on the node during a file transfer.
private enum Transfer {
  enum ExitCode {
    static let damaged: Int32 = 93
    /// The file transfer script on the node exits with this code if the path is a directory.
    static let directory: Int32 = 94
  }

  /// During an upload, the node may print at most this many bytes. Normally it prints no more than
  /// one tool's error line.
  static let outputLimit = 64 << 10

  /// This script writes a file atomically, and creates any missing parent directories.
  ///
  /// Its arguments are the path, the size and the mode. Its input is the content, followed by the
  /// content's SHA-256 and a newline. `head -c` consumes exactly the content, so that the checksum
  /// can follow it and the sender reads the content only once.
  ///
  /// A symbolic link is preserved and its target is replaced, as with `cp`. The `-f` test makes the
  /// kernel follow the link, and the kernel refuses a link that another user has placed in a
  /// world-writable directory.
  ///
  /// A SIGHUP at any time removes the temporary file, for these reasons:
  ///
  /// - The temporary name is known before the file exists.
  /// - `head` runs in the background, because a signal interrupts `wait` but not a foreground
  ///   program, and a shell loses a signal that arrives between `fork` and `exec`.
  /// - `head` writes to an open descriptor, so it cannot recreate the file.
  /// - Both traps remove the file, because a signal that arrives while the shell is exiting skips
  ///   the `EXIT` trap.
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

  /// This script sends a regular file, whose path is its only argument. It prints a line with the
  /// size and mode and then the content to standard output, and the SHA-256 to standard error. A
  /// growing file is read only up to its initial size. A file that reports no size, such as one in
  /// `/proc`, may differ between two reads, so it is sent without a checksum.
  static let send = """
    [ ! -d "$1" ] || { echo "it is a directory" >&2; exit \(ExitCode.directory); }
    about=$(stat -L -c '%s %a' -- "$1") || exit 1
    [ -f "$1" ] || { echo "not a regular file" >&2; exit 1; }
    size=${about% *}
    echo "$about"
    if [ "$size" -eq 0 ]; then exec cat -- "$1"; fi
    head -c "$size" -- "$1" || exit 1
    sum=$(head -c "$size" -- "$1" | sha256sum) && echo "${sum%% *}" >&2
    """
}

extension CommandChannel {
  private func rootShell(_ script: String, _ words: [String]) throws(ForgeError) -> String {
    endpoint.sudo
      + (try ShellCommand.line(["sh", "-c", script, "sh"] + words))
  }

  /// Writes a file on the node atomically.
  ///
  /// The content is read in chunks and goes to a temporary file in the same directory, which is
  /// verified by SHA-256, synced and renamed. Missing directories are created with mode 0755.
  /// `progress` receives the number of bytes sent so far.
  ///
  /// Throws a `configuration` error if the local file cannot be read, and a `step` error with the
  /// node's message if the remote file cannot be written. The disposition is `retry` if the content
  /// arrived corrupted.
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

  /// Reads a regular file from the node in chunks, and verifies its SHA-256 at the end. Throws a
  /// `step` error with the node's message if the file cannot be read. Also throws as soon as the
  /// node sends more than the size that it announced.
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
    let (came, sum, said) = incoming.withLock { ($0.file, $0.sum, $0.said) }
    guard outcome.status == .exited(0), let file = came else {
      var error = refuse(said.isEmpty ? "\(outcome.status)" : said, .afterFix)
      if outcome.status == .exited(Transfer.ExitCode.directory) { error.code = .isDirectory }
      throw error
    }
    guard file.size == 0 || sum == said else {
      throw refuse("the file changed while being read", .retry)
    }
    return file
  }
}

/// Parses the output that a node sends during ``CommandChannel/download(_:timeout:receive:)``.
struct IncomingFile: ~Copyable {
  /// This error is thrown when the node's output is malformed or too large.
  struct Refusal: Error {
    var reason: String
  }

  private static let standardErrorLimit = 4096
  /// The header line, which contains only the file's size, its mode and a newline, may have at most
  /// this many bytes.
  private static let headLimit = 64
  /// This byte limit applies to a file that reports a size of 0, as files in `/proc` and `/sys` do.
  static let unsizedLimit: Int64 = 16 << 20

  private(set) var file: RemoteFile?
  private var head: [UInt8] = []
  private var errors: [UInt8] = []
  private var hash = SHA256()
  private var count: Int64 = 0

  /// Returns the end of the node's standard error. After a successful transfer, this is the file's
  /// checksum.
  var said: String { SSHErrors.oneLine(String(decoding: errors, as: UTF8.self)) }
  /// Returns the SHA-256 of the content received so far.
  var sum: String { SHA256Sum(hash).description }

  /// Consumes a chunk of output. Returns the file's attributes and the content in the chunk, or nil
  /// if the chunk contains no file content.
  mutating func take(_ chunk: OutputChunk) throws(Refusal) -> (RemoteFile, [UInt8])? {
    switch chunk {
    case .standardError(let bytes):
      errors = Array((errors + bytes).suffix(Self.standardErrorLimit))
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
      return piece.isEmpty ? nil : try take(piece, of: file)
    }
  }

  private mutating func take(
    _ piece: [UInt8], of file: RemoteFile
  ) throws(Refusal) -> (RemoteFile, [UInt8]) {
    count += Int64(piece.count)
    guard count <= (file.size == 0 ? Self.unsizedLimit : file.size) else {
      throw Refusal(
        reason: file.size == 0
          ? "the file reports no size and is larger than \(Self.unsizedLimit >> 20) MiB"
          : "the node sent more than the announced \(file.size) bytes")
    }
    hash.update(piece.span)
    return (file, piece)
  }

  private static let missingHeader = Refusal(
    reason: "the node did not send the file's size and mode")
}

extension SSHErrors {
  /// Joins the last three lines of the text into a single line.
  static func oneLine(_ text: String) -> String {
    text.split(whereSeparator: \.isNewline).suffix(3).joined(separator: " / ")
  }
}
