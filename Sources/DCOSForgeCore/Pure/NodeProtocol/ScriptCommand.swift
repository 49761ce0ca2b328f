package import ForgeModel

extension ShellCommand {
  /// The number of bytes of a script's first line that are examined.
  private static let firstLineLimit = 4096
  /// The bytes that a directory must have free beyond the script, for its temporary files.
  private static let spareSpace = 1 << 20

  /// Returns a command line that reads a script from standard input and runs it. If `hasInput` is
  /// true, the rest of standard input becomes the script's input.
  ///
  /// The node deletes its temporary copy as soon as it is open, so nothing is left behind and
  /// `/tmp` may be mounted noexec. If that is full, a directory in memory takes its place, also as
  /// the script's `TMPDIR`; only root can write to `/run`.
  package static func running(
    script: [UInt8], named name: String, _ arguments: [String], hasInput: Bool
  ) throws(ForgeError) -> String {
    let head = script.prefix(firstLineLimit).prefix { $0 != 0x0A }
    guard !head.contains(0) else {
      throw ForgeError(
        .configuration, "is not a script", on: name,
        next: [
          .external(
            .provideFile, "copy a binary to the nodes with \(dcosforge: "cp"), then run it there")
        ])
    }
    guard head.last != 0x0D else {
      throw ForgeError(
        .configuration, "has Windows (CRLF) line endings", on: name,
        next: [
          .external(
            .provideFile, "convert them", command: .local(["sed", "-i", #"s/\r$//"#, "--", name]))
        ])
    }
    var interpreter = ["sh"]
    if head.starts(with: Array("#!".utf8)) {
      interpreter = words(of: String(decoding: head.dropFirst(2), as: UTF8.self))
    }
    guard !interpreter.isEmpty else {
      throw ForgeError(.configuration, "has no interpreter after #!", on: name)
    }
    return """
      for d in "${TMPDIR:-/tmp}" /dev/shm /run; do
        t=$(mktemp -p "$d") && head -c \(script.count + spareSpace) /dev/zero >"$t" && break
        rm -f -- "$t"; t=
      done 2>/dev/null
      [ -n "$t" ] || { echo "no space for the script in ${TMPDIR:-/tmp} or /dev/shm" >&2; exit 1; }
      [ "$d" = "${TMPDIR:-/tmp}" ] || export TMPDIR="$d"
      head -c \(script.count) >"$t" && exec 3<"$t"; r=$?; rm -f -- "$t"; [ "$r" = 0 ] || exit "$r"
      \(try line(interpreter + ["/dev/fd/3"] + arguments))\(hasInput ? "" : " </dev/null")
      """
  }

  /// Splits a `#!` line as the kernel does, into the interpreter and at most one argument.
  private static func words(of line: String) -> [String] {
    let words = line.split { $0 == " " || $0 == "\t" }
    guard let first = words.first, let last = words.last, words.count > 1 else {
      return words.map(String.init)
    }
    return [String(first), String(line[words[1].startIndex..<last.endIndex])]
  }
}
