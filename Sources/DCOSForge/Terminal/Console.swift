import DCOSForgeCore
import Dispatch
import ForgeEvents
import ForgeModel
import ForgeRedaction
import ForgeReporting
import ForgeSupport
import Glibc

/// Prints results to standard output, and all other messages to standard error. All output goes
/// through this type. It neutralizes control sequences in untrusted text, so that a terminal
/// interprets only those that dcosforge itself generates.
struct Console {
  var usesColor: Bool

  /// The standard console uses color if standard error is a terminal and color is not disabled.
  static var standard: Console {
    Console(usesColor: isatty(STDERR_FILENO) == 1 && allowsColor)
  }

  /// Color is allowed unless `TERM` is `dumb`, `NO_COLOR` is set, or `--no-color` was given.
  static var allowsColor: Bool {
    !isDumb && variable("NO_COLOR")?.isEmpty != false
      && !CommandLine.arguments.contains("--no-color")
  }

  /// A dumb terminal supports no escape sequences.
  static var isDumb: Bool { variable("TERM") == "dumb" }

  private static func variable(_ name: String) -> String? {
    unsafe getenv(name).map { unsafe String(cString: $0) }
  }

  var isInteractive: Bool { isatty(STDIN_FILENO) == 1 }

  /// Reads a line from standard input on a separate thread, so that other tasks keep running.
  /// Returns nil at the end of the input, or immediately if the task is canceled.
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

  /// Prints machine-readable output unchanged to standard output. On a terminal, control characters
  /// are replaced with JSON-style escapes.
  func printData(_ text: String) {
    ScriptOutput.noteData()
    write(isatty(STDOUT_FILENO) == 1 ? text.escaped : text, to: STDOUT_FILENO)
  }

  /// Prints a command's only JSON document when the command ends, with any error that ends it.
  func printDocument(_ document: some Encodable & Sendable) { ScriptOutput.hold(document) }

  /// Clears the screen. This does nothing if standard output is not a terminal.
  func clearScreen() {
    if isatty(STDOUT_FILENO) == 1, !Self.isDumb { put(.clearScreen, to: STDOUT_FILENO) }
  }

  /// Undoes any terminal modes that a VM's serial console has set. This does nothing if standard
  /// output is not a terminal.
  func resetTerminal() {
    if isatty(STDOUT_FILENO) == 1, !Self.isDumb { put(.softReset, to: STDOUT_FILENO) }
  }

  /// Prints a message to standard error.
  func printNote(_ text: String) { printNote(TerminalText(text)) }
  func printNote(_ text: TerminalText) { write(text.content, to: STDERR_FILENO) }

  /// Announces a slow operation, but only if standard error is a terminal.
  func printProgress(_ text: String) {
    if isatty(STDERR_FILENO) == 1 { printNote(text) }
  }

  func print(_ findings: [Finding]) {
    printNote(FindingText(usesColor: usesColor).render(findings))
  }

  /// Prints an error's summary, followed by what was observed and the advice.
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

  /// Prints warnings about nodes. A warning that several nodes share is printed once.
  func printWarnings(_ errors: [ForgeError], in spec: ClusterSpec) {
    for warning in SharedFailure.all(errors, in: spec) {
      let lines = ["warning: \(warning.headline)"] + warning.detailLines
      printNote(TerminalText(lines.joined(separator: "\n  ")))
    }
  }

  /// Prints errors from nodes. An error that several nodes share is printed once.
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

  /// Prints one line of a remote command's output to standard output or standard error, prefixed
  /// with the node's name. The line is written in one piece, after waiting for a slow reader to
  /// catch up. Its bytes are passed through unchanged, except on a terminal, where they are
  /// sanitized.
  func print(_ line: Execute.Line) async {
    await OutputQueue.standard.waitForCapacity()
    let descriptor = line.isError ? STDERR_FILENO : STDOUT_FILENO
    let bytes =
      isatty(descriptor) == 1
      ? Array(TerminalText(bytes: line.bytes).content.utf8) : line.bytes
    OutputQueue.standard.write(
      Array("\(line.node): ".utf8) + bytes + [0x0A], to: descriptor)
  }

  /// Writes the output of a VM's serial console unchanged to standard output, after waiting for a
  /// slow reader to catch up.
  func printRaw(_ bytes: [UInt8]) async {
    await OutputQueue.standard.waitForCapacity()
    OutputQueue.standard.write(bytes, to: STDOUT_FILENO)
  }

  /// Writes part of a live display to standard error, without adding a newline.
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
