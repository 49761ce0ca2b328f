package struct SourcePosition: Hashable, Comparable, Codable, Sendable {
  /// The path, spelled as the operator gave it.
  package var file: String
  /// The line, starting at 1.
  package var line: Int
  /// The column in characters, starting at 1.
  package var column: Int

  package init(file: String, line: Int, column: Int) {
    self.file = file
    self.line = line
    self.column = column
  }

  package static func < (one: SourcePosition, other: SourcePosition) -> Bool {
    (one.file, one.line, one.column) < (other.file, other.line, other.column)
  }
}

/// An error or warning about the operator's input.
package struct Finding: Error, Hashable, Codable, Sendable {
  package enum Severity: String, Codable, Sendable {
    case error
    case warning
  }

  /// The stable name of the violated rule, such as `duplicate-key`.
  package var id: String
  package var severity: Severity
  package var message: String
  /// Advice on fixing the input, which is empty if the message already gives it.
  package var hint: String
  /// The position, or nil if the finding applies to the whole input.
  package var position: SourcePosition?
  /// The line of input to print with a caret under ``position``.
  package var sourceLine: String?

  package init(
    id: String, severity: Severity = .error, _ message: String, hint: String = "",
    at position: SourcePosition? = nil, sourceLine: String? = nil
  ) {
    self.id = id
    self.severity = severity
    self.message = message
    self.hint = hint
    self.position = position
    self.sourceLine = sourceLine
  }
}
