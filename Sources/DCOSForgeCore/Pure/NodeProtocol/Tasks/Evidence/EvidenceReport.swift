import ForgeSupport

/// The diagnostic information from an ``EvidenceRequest``, one part per command.
package struct EvidenceReport: Sendable {
  private struct Record: Codable, Hashable {
    static let kind = "part"

    var name: String
    var text: String
    var fault: String?
  }

  package struct Part: Hashable, Sendable {
    /// A name of only lowercase letters, digits and hyphens.
    package var name: String
    /// The command's output, which is empty if it could not be run.
    package var text: String
    /// The reason why the output is incomplete, if it is.
    package var fault: String?
  }

  /// The most parts accepted from a node, which normally sends about 35.
  private static let partLimit = 100

  package let parts: [Part]
  package let isComplete: Bool

  /// Parses the script's output, even if it is truncated.
  package init(_ output: String) {
    let report = NodeReport(reading: output)
    parts = report.records(Record.kind, as: Record.self)
      .filter { Self.isName($0.name) }.prefix(Self.partLimit).map(Self.part)
    isComplete = output.hasSuffix(NodeReport.end)
  }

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

  /// Splits off the exit status, which follows the last ASCII record separator.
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
