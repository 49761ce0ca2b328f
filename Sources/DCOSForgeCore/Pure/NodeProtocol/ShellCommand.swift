package import ForgeModel

/// Command lines for a POSIX shell.
package enum ShellCommand {
  package static func quoted(_ word: String) throws(ForgeError) -> String {
    guard !word.utf8.contains(0) else {
      throw ForgeError(
        .internalFault, "a command argument contains a NUL character", observed: "",
        note: "a shell argument cannot contain NUL; pass the data in a file", disposition: .final)
    }
    return word.shellQuoted
  }

  package static func line(_ words: [String]) throws(ForgeError) -> String {
    var line: [String] = []
    for word in words { line.append(try quoted(word)) }
    return line.joined(separator: " ")
  }

  /// Quotes and joins the words. A single word stays unquoted, so that pipes, globs and `$X` work.
  package static func commandLine(_ words: [String]) throws(ForgeError) -> String {
    if let only = words.first, words.count == 1 { return only }
    return try line(words)
  }
}
