import ForgeSupport

/// The diagnostic information that ``NodeTask/collectEvidence(_:)`` collected, with one part per
/// command.
package struct EvidenceReport: Sendable {
  private struct Record: Codable, Hashable {
    static let kind = "part"

    var name: String
    var text: String
    var fault: String?
  }

  package struct Part: Hashable, Sendable {
    /// This names the output of one diagnostic command, using only lowercase letters, digits and
    /// hyphens.
    package var name: String
    /// This is the output of one diagnostic command on the node, and is empty if that command could
    /// not be run.
    package var text: String
    /// This explains why the diagnostic command's output is incomplete, and is nil if it is
    /// complete.
    package var fault: String?
  }

  /// At most this many diagnostic command results are accepted from a node, which normally sends
  /// about 35.
  private static let partLimit = 100

  /// These are the results of the diagnostic commands, in the order in which they ran on the node.
  package let parts: [Part]
  /// This is true if the script that collects a node's diagnostic data ran to completion.
  package let isComplete: Bool

  /// Parses the output of the script that collects a node's diagnostic data, even if it is
  /// truncated.
  package init(_ output: String) {
    let report = NodeReport(reading: output)
    parts = report.records(Record.kind, as: Record.self)
      .filter { Self.isName($0.name) }.prefix(Self.partLimit).map(Self.part)
    isComplete = output.hasSuffix(NodeReport.end)
  }

  /// Returns the output that the script that collects a node's diagnostic data would print for
  /// these command results.
  package static func text(_ parts: [(name: String, text: String, status: Int)]) -> String {
    parts.map { part in
      NodeReport.line(
        Record.kind, Record(name: part.name, text: "\(part.text)\u{1E}\(part.status)\n"))
    }.joined() + NodeReport.end
  }

  private static func isName(_ name: String) -> Bool {
    !name.isEmpty && name.utf8.count < 64
      && name.utf8.allSatisfy {
        (0x61...0x7A).contains($0) || (0x30...0x39).contains($0) || $0 == UInt8(ascii: "-")
      }
  }

  /// Splits the text collected for one diagnostic command into its output and its exit status,
  /// which follows the last ASCII record separator.
  private static func part(_ record: Record) -> Part {
    guard record.fault == nil else {
      return Part(name: record.name, text: record.text, fault: record.fault)
    }
    guard let marker = record.text.lastIndex(of: "\u{1E}"),
      let status = NodeNumbers.ExitStatus.read(
        record.text[record.text.index(after: marker)...].filter { $0 != "\n" })
    else {
      return Part(name: record.name, text: record.text, fault: "hung and could not be killed")
    }
    let text = String(record.text[..<marker])
    let last = ReportText.tail(text, lines: 1).shortened(to: 160)
    let fault: String? =
      switch status {
      case 0: nil
      case 124, 137: "timed out"
      case 126, 127: "command not found"
      default: "exit status \(status)" + (last.isEmpty ? "" : ": \(last)")
      }
    return Part(name: record.name, text: text, fault: fault)
  }
}
