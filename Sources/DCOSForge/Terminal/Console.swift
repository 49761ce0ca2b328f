import Dispatch
import ForgeModel
import ForgeRedaction
import ForgeReporting
import ForgeSupport
import ForgeWorkflows
import Glibc

/// The writer of results to standard output, and of other messages to standard error. It
/// neutralizes control sequences in untrusted text, so that a terminal never interprets them.
struct Console {
  var usesColor: Bool

  static var standard: Console {
    Console(usesColor: isatty(STDERR_FILENO) == 1 && allowsColor)
  }

  static var allowsColor: Bool {
    !isDumb && variable("NO_COLOR")?.isEmpty != false
      && !CommandLine.arguments.contains("--no-color")
  }

  static var isDumb: Bool { variable("TERM") == "dumb" }

  private static func variable(_ name: String) -> String? {
    unsafe getenv(name).map { unsafe String(cString: $0) }
  }

  var isInteractive: Bool { isatty(STDIN_FILENO) == 1 }

  /// Reads a line without blocking other tasks. Returns nil at the end of input or on cancellation.
  func readAnswer() async -> String? {
    let (answers, continuation) = AsyncStream<String>.makeStream()
    DispatchQueue.global().async {
      if let answer = readLine() { continuation.yield(answer) }
      continuation.finish()
    }
    return await answers.first { _ in true }
  }

  func printResult(_ text: String) { printResult(TerminalText(text)) }

  func printResult(_ text: TerminalText) { write(text.content, to: STDOUT_FILENO) }

  /// Prints machine-readable output, escaping control characters only on a terminal.
  func printData(_ text: String) {
    ScriptOutput.noteData()
    write(isatty(STDOUT_FILENO) == 1 ? text.escaped : text, to: STDOUT_FILENO)
  }

  /// Prints a command's only JSON document when the command ends, with any error that ends it.
  func printDocument(_ document: some Encodable & Sendable) { ScriptOutput.hold(document) }

  func clearScreen() {
    if isatty(STDOUT_FILENO) == 1, !Self.isDumb { put(.clearScreen, to: STDOUT_FILENO) }
  }

  /// Undoes any terminal modes that a VM's serial console has set.
  func resetTerminal() {
    if isatty(STDOUT_FILENO) == 1, !Self.isDumb { put(.softReset, to: STDOUT_FILENO) }
  }

  func printNote(_ text: String) { printNote(TerminalText(text)) }
  func printNote(_ text: TerminalText) { write(text.content, to: STDERR_FILENO) }

  func printProgress(_ text: String) {
    if isatty(STDERR_FILENO) == 1 { printNote(text) }
  }

  func print(_ findings: [Finding]) {
    printNote(FindingText(usesColor: usesColor).render(findings))
  }

  func printError(_ error: ForgeError) {
    ScriptOutput.note(error)
    let error = error.redacted
    let head = error.subject.isEmpty ? error.summary : "\(error.subject): \(error.summary)"
    printError(head, details: error.detailLines)
  }

  func printWarning(_ error: ForgeError) {
    let lines = ["warning: \(error.subject): \(error.summary)"] + error.detailLines
    printNote(TerminalText(lines.joined(separator: "\n  ")))
  }

  /// Prints warnings about nodes, each only once if several nodes share it.
  func printWarnings(_ errors: [ForgeError], in spec: ClusterSpec) {
    for warning in SharedFailure.all(errors, in: spec) {
      let lines = ["warning: \(warning.headline)"] + warning.detailLines
      printNote(TerminalText(lines.joined(separator: "\n  ")))
    }
  }

  /// Prints errors from nodes, each only once if several nodes share it.
  func printErrors(_ errors: [ForgeError], in spec: ClusterSpec) {
    errors.forEach(ScriptOutput.note)
    for failure in SharedFailure.all(errors.map(\.redacted), in: spec) {
      printError(failure.headline, details: failure.detailLines)
    }
  }

  private func printError(_ head: String, details: [String]) {
    let label = TextStyle(isColoured: usesColor).paint("error:", "1;31")
    let details = details.map { TerminalText("  " + $0) }
    printNote(TerminalText(lines: [label + TerminalText(" " + head)] + details))
  }

  /// Prints a part of a remote command's output in one piece. It is sanitized only on a terminal.
  /// `isAlone` says that no other node's output can come in between. Throws if nobody reads it.
  func print(_ lines: OutputLines, isAlone: Bool) async throws(ForgeError) {
    await OutputQueue.standard.waitForCapacity()
    let descriptor = lines.isError ? STDERR_FILENO : STDOUT_FILENO
    guard OutputQueue.standard.writeError(descriptor) != EPIPE else {
      throw ForgeError(
        .interrupted, "the command was stopped, because its output was closed",
        on: "\(lines.node)", disposition: .final)
    }
    // No escape sequence includes a line feed, so one cannot swallow the next line's prefix.
    let bytes =
      isatty(descriptor) == 1
      ? Array(TerminalText(bytes: lines.completed).content.utf8)
      : isAlone ? lines.prefixed : lines.completed
    OutputQueue.standard.write(bytes, to: descriptor)
  }

  /// Writes the output of a VM's serial console unchanged, even to a terminal.
  func printRaw(_ bytes: [UInt8]) async {
    await OutputQueue.standard.waitForCapacity()
    OutputQueue.standard.write(bytes, to: STDOUT_FILENO)
  }

  func draw(_ text: TerminalText) { put(text, to: STDERR_FILENO) }

  private func put(_ text: TerminalText, to descriptor: Int32) {
    OutputQueue.standard.write(Array(text.content.utf8), to: descriptor)
  }

  private func write(_ text: String, to descriptor: Int32) {
    guard !text.isEmpty else { return }
    let line = text.hasSuffix("\n") ? text : text + "\n"
    OutputQueue.standard.write(Array(line.utf8), to: descriptor)
  }
}
