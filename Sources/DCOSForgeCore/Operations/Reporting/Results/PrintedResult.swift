/// What a command has found or done, as text and as JSON.
package protocol PrintedResult: Sendable {
  associatedtype Record: Encodable & Sendable

  var lines: [String] { get }
  /// Remarks for standard error that follow the text, and that JSON output omits.
  var notes: [String] { get }
  /// Whether programs read the text too, so that it is sanitized only on a terminal.
  var isData: Bool { get }
  var record: Record { get }
}

extension PrintedResult {
  package var notes: [String] { [] }
  package var isData: Bool { false }
}

/// A result whose text needs no layout.
package struct BriefResult<Record: Encodable & Sendable>: PrintedResult {
  package let lines: [String]
  package let notes: [String]
  package let isData: Bool
  package let record: Record

  package init(_ lines: [String], notes: [String] = [], isData: Bool = false, record: Record) {
    (self.lines, self.notes, self.isData, self.record) = (lines, notes, isData, record)
  }
}
