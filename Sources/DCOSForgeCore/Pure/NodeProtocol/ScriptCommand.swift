package import ForgeModel

extension ShellCommand {
  /// The longest first line that is looked at, in bytes.
  private static let firstLineLimit = 4096

  /// A command line that takes a local script from its standard input and runs it with arguments;
  /// what follows there is the script's own input, or it has none.
  ///
  /// The first line names the interpreter and at most one argument, as the kernel reads it; without
  /// one it is `sh`. On the node the script is a file only until it is open: nothing stays there,
  /// and `/tmp` may forbid programs. Throws category `configuration` for what is no script.
  package static func running(
    script: [UInt8], named name: String, _ arguments: [String], hasInput: Bool
  ) throws(ForgeError) -> String {
    let head = script.prefix(firstLineLimit).prefix { $0 != 0x0A }
    guard !head.contains(0) else {
      throw ForgeError(
        .configuration, "is not a script", on: name,
        advice: "copy a binary to the nodes with `dcosforge cp`, then run it there")
    }
    guard head.last != 0x0D else {
      throw ForgeError(
        .configuration, "has Windows (CRLF) line endings", on: name,
        advice: "sed -i 's/\\r$//' \(name)")
    }
    var interpreter = ["sh"]
    if head.starts(with: Array("#!".utf8)) {
      interpreter = words(of: String(decoding: head.dropFirst(2), as: UTF8.self))
    }
    guard !interpreter.isEmpty else {
      throw ForgeError(.configuration, "has no interpreter after #!", on: name)
    }
    return "t=$(mktemp) || exit 1; head -c \(script.count) >\"$t\" && exec 3<\"$t\"; r=$?; "
      + "rm -f -- \"$t\"; [ \"$r\" = 0 ] || exit \"$r\"; "
      + (try line(interpreter + ["/dev/fd/3"] + arguments)) + (hasInput ? "" : " </dev/null")
  }

  /// The interpreter, and all that follows it as one word.
  private static func words(of line: String) -> [String] {
    let words = line.split { $0 == " " || $0 == "\t" }
    guard let first = words.first, let last = words.last, words.count > 1 else {
      return words.map(String.init)
    }
    return [String(first), String(line[words[1].startIndex..<last.endIndex])]
  }
}
