import ForgeEngine
import ForgeEvents
import ForgeModel
import ForgeRedaction
import ForgeSupport

/// The end of a command's JSON output, which reports any error. A single document is held back and
/// gets an `error` field, so that standard output stays one document. Other output gets the error
/// as one more line.
struct ScriptOutput {
  private var document: (any Encodable & Sendable)?
  private var error: ForgeError?
  private var hasPrinted = false

  private static let current = Locked(ScriptOutput())

  /// Returns whether a command line asks for JSON, even one that the parser rejects.
  static func isRequested(by arguments: some Sequence<String>) -> Bool {
    let options = Array(arguments.prefix { $0 != "--" })
    let words = options.flatMap { $0.split(separator: "=", maxSplits: 1) }
    let format = zip(words, words.dropFirst()).reversed()
      .first { ["-o", "--output", "--format"].contains($0.0) }
    return format?.1 == "json"
  }

  static func hold(_ document: some Encodable & Sendable) {
    current.withLock { $0.document = document }
  }

  /// Records the first error that is printed to standard error.
  static func note(_ error: ForgeError) { current.withLock { $0.error = $0.error ?? error } }

  static func noteData() { current.withLock { $0.hasPrinted = true } }

  /// Prints any held document and error. `cause` is the error that ended the command.
  static func finish(with status: ExitStatus, cause: ForgeError? = nil) {
    let output = current.withLock { output in
      defer { output = ScriptOutput(hasPrinted: true) }
      return output
    }
    var error = status == .success ? nil : cause ?? output.error
    if status == .interrupted, !output.hasPrinted { error = error ?? .stopped }
    if !isRequested(by: CommandLine.arguments.dropFirst()) { error = nil }
    if let result = output.document {
      let document = Document(result: result, error: error.map { .init($0.redacted) })
      if let text = try? document.prettyJSON() { Console.standard.printData(text) }
    } else if let error {
      let record = EventRecord(ending: error.redacted, status, at: SystemClock().wallMilliseconds)
      Console.standard.printData(record.json)
    }
  }

  private struct Document: Encodable {
    let result: any Encodable
    let error: EventRecord.Failure?

    private enum CodingKeys: CodingKey { case error }

    func encode(to encoder: any Encoder) throws {
      try result.encode(to: encoder)
      guard let error else { return }
      var fields = encoder.container(keyedBy: CodingKeys.self)
      try fields.encode(error, forKey: .error)
    }
  }
}
