/// A position in one of the operator's input files.
package struct SourcePosition: Hashable, Comparable, Codable, Sendable {
  /// This is the file's path, spelled as the operator gave it.
  package var file: String
  /// Lines are numbered from 1.
  package var line: Int
  /// Columns count characters, starting at 1.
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
    /// The input is rejected.
    case error
    /// The input is accepted, but is probably not what the operator meant.
    case warning
  }

  /// The ID is the stable name of the violated rule, such as `duplicate-key`.
  package var id: String
  package var severity: Severity
  package var message: String
  /// The hint explains how to fix the input, and is empty if the message already does.
  package var hint: String
  /// The position is nil if the finding applies to the input as a whole.
  package var position: SourcePosition?
  /// This line of input is printed with a caret under ``position``.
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
