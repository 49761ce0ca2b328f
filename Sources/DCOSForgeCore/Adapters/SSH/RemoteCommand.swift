import CSSH2
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The command lines for a node's login shell, which must be POSIX-compatible.
package enum RemoteCommand {
  /// The most bytes in a command line. Linux limits a single argument to 131072 bytes.
  static let lengthLimit = 120_000

  /// A command that removes the variables which change the results of a node's standard tools. They
  /// may come from the login's startup files, or from `SendEnv` in the operator's ssh_config.
  package static let resetEnvironment =
    "unset TAR_OPTIONS GZIP XZ_OPT XZ_DEFAULTS GREP_OPTIONS POSIXLY_CORRECT CDPATH BLOCKSIZE "
    + "BLOCK_SIZE DF_BLOCK_SIZE DU_BLOCK_SIZE QUOTING_STYLE"

  /// Wraps a command so that it prints start and end markers on standard output and standard error.
  /// The start markers follow anything that the node's startup files print, and carry the shell's
  /// process ID. The end markers carry the exit status.
  ///
  /// Only the end markers signal completion, so a lost connection cannot be mistaken for it, and a
  /// child that keeps the streams open cannot delay it. The command runs in a subshell to contain
  /// `exit` and `exec`, and through `eval` to contain syntax errors.
  static func framed(_ command: String, nonce: String) throws(ForgeError) -> String {
    let marker = "printf '\\036\(nonce) %s\\n'"
    let line =
      "\(marker) $$;\(marker) $$ >&2;(eval \(try ShellCommand.quoted(command)));"
      + "r=$?;\(marker) $r;\(marker) $r >&2"
    guard line.utf8.count <= lengthLimit else {
      throw ForgeError(
        .configuration, "a command line is too long for a node's shell",
        observed: "\(line.utf8.count) bytes, limit \(lengthLimit)",
        note: "send it on standard input",
        disposition: .final)
    }
    return line
  }

  enum Interpreter {
    case loginShell
    /// Bash as root. `sudo` is the command prefix that gains root on the node.
    case rootBash(sudo: String)
  }

  /// Returns a command that runs a script from standard input, and the input to send. The script's
  /// own input is `/dev/null` without `passesRemainingInput`. The command runs the script only if
  /// the random string `nonce` follows it, so a truncated script never runs.
  static func scriptRunner(
    _ script: String, _ interpreter: Interpreter, nonce: String, passesRemainingInput: Bool = false
  ) throws(ForgeError) -> (command: String, input: [UInt8]) {
    guard !script.utf8.contains(0) else {
      throw ForgeError(
        .internalFault, "a script contains a NUL character", note: "a shell cannot run it",
        disposition: .final)
    }
    // For one short line, the shell's byte-by-byte `read` is faster than starting `head`.
    let isLine = script.utf8.count <= 1024 && script.utf8.allSatisfy { 0x20...0x7E ~= $0 }
    let runner =
      (isLine ? "IFS= read -r s" : "s=$(head -c \(script.utf8.count))")
      + " && read -r e && [ \"$e\" = \(nonce) ] || exit 255;"
      + "unset e;\(passesRemainingInput ? "" : "exec </dev/null;")eval \"$s\""
    let command =
      switch interpreter {
      case .loginShell: runner
      case .rootBash(let sudo):
        sudo + "bash -c " + (try ShellCommand.quoted("\(resetEnvironment);\(runner)"))
      }
    return (command, Array("\(script)\(isLine ? "\n" : "")\(nonce)\n".utf8))
  }

  /// Returns a command line that sends a process group SIGHUP, SIGTERM after 1 second, and SIGKILL
  /// after 5 seconds. The pauses let a script clean up in its trap.
  static func hangUp(group: Int32, sudo: String) throws(ForgeError) -> String {
    let text =
      "kill -s HUP -- -\(group);kill -s CONT -- -\(group);"
      + "(sleep 1;kill -s TERM -- -\(group);sleep 4;kill -s KILL -- -\(group)) "
      + "</dev/null >/dev/null 2>&1 &"
    return sudo.isEmpty ? text : sudo + "sh -c " + (try ShellCommand.quoted(text))
  }

  /// Returns 128 random bits in hexadecimal.
  static func nonce() -> String { (0..<16).map { _ in UInt8.random(in: 0...255) }.hexadecimal }

  private static let signals: [Int32: String] = [
    1: "HUP", 2: "INT", 3: "QUIT", 4: "ILL", 5: "TRAP", 6: "ABRT", 7: "BUS", 8: "FPE", 9: "KILL",
    10: "USR1", 11: "SEGV", 12: "USR2", 13: "PIPE", 14: "ALRM", 15: "TERM", 24: "XCPU", 25: "XFSZ",
    31: "SYS",
  ]

  /// Interprets a shell's exit status, which after a signal is 128 plus the signal's number.
  static func status(_ number: Int32) -> CommandResult.Status {
    signals[number - 128].map { .signalled($0) } ?? .exited(number)
  }
}

/// A reader that strips the markers of ``RemoteCommand/framed(_:nonce:)`` from one stream.
package struct FrameReader {
  private enum State {
    case beforeHead, body, ended
  }

  private let marker: [UInt8]
  private var state = State.beforeHead
  private var held: [UInt8] = []
  /// Up to 2 KiB of output from before the start marker. It comes from the shell's startup files,
  /// or explains why the command never started.
  private(set) var noise: [UInt8] = []
  /// The remote shell's process ID, from the start marker.
  private(set) var processID: Int32?
  private(set) var status: Int32?

  private static let noiseLimit = 2048
  private static let numberLimit = 12

  init(nonce: String) { self.marker = [0x1E] + Array(nonce.utf8) + [0x20] }

  /// Whether the start marker has arrived, even if its process ID is invalid.
  var hasBegun: Bool { state != .beforeHead }

  var hasEnded: Bool { state == .ended }

  /// Consumes the next bytes of the stream, and returns those that the command printed.
  mutating func feed(_ bytes: [UInt8]) -> [UInt8] {
    if state == .ended { return [] }
    var rest = held.isEmpty ? bytes[...] : (held + bytes)[...]
    held = []
    var body: [UInt8] = []
    while state != .ended {
      guard let start = Self.find(marker, in: rest) else {
        let keep = startOfPossibleMarker(in: rest)
        take(rest[..<keep], into: &body)
        held = Array(rest[keep...])
        break
      }
      let number = rest[(start + marker.count)...].prefix(Self.numberLimit)
      guard let end = number.firstIndex(of: 0x0A) else {
        take(rest[..<start], into: &body)
        if number.count == Self.numberLimit {
          // The process ID or exit status is too long, so this text is ordinary output and not a
          // marker that delimits it.
          take(rest[start...start], into: &body)
          rest = rest[(start + 1)...]
          continue
        }
        held = Array(rest[start...])
        break
      }
      take(rest[..<start], into: &body)
      advance(with: String(decoding: number[..<end], as: UTF8.self))
      rest = rest[(end + 1)...]
    }
    return body
  }

  private mutating func advance(with number: String) {
    if state == .beforeHead {
      processID = NodeNumbers.Process.read(number).map { Int32($0) }
      state = .body
    } else {
      status = NodeNumbers.ExitStatus.read(number).map { Int32($0) }
      state = .ended
    }
  }

  private mutating func take(_ bytes: ArraySlice<UInt8>, into body: inout [UInt8]) {
    if state == .body {
      body += bytes
    } else {
      noise += bytes.prefix(max(0, Self.noiseLimit - noise.count))
    }
  }

  private func startOfPossibleMarker(in bytes: ArraySlice<UInt8>) -> Int {
    let tail = bytes.suffix(marker.count - 1)
    guard let start = tail.lastIndex(of: marker[0]), marker.starts(with: tail[start...]) else {
      return bytes.endIndex
    }
    return start
  }

  private static func find(_ marker: [UInt8], in bytes: ArraySlice<UInt8>) -> Int? {
    let offset = unsafe bytes.withUnsafeBytes { hay in
      unsafe cssh2_find(hay.baseAddress, hay.count, marker, marker.count)
    }
    return offset < 0 ? nil : bytes.startIndex + offset
  }
}
