package import ForgeModel
import FoundationEssentials

/// The newest lines that a task wrote to one stream.
package struct TaskOutput: Hashable, Sendable {
  private struct Record: Codable {
    static let kind = "output"

    /// The bytes in Base64, or nil if the sandbox has no such file.
    var text: String?
  }

  package var node: NodeName
  package var file: TaskOutputRequest.File
  /// The lines, oldest first, or nil if the sandbox has no such file.
  package var lines: [String]?
  /// Whether a limit left fewer lines than were requested.
  package var isTruncated = false

  static func all(
    of request: TaskOutputRequest, in report: NodeReport, on node: NodeName
  ) throws(ForgeError) -> [TaskOutput] {
    let records: [Record] = report.records(Record.kind)
    guard records.count == request.files.count else {
      throw ForgeError(.step, "\(report.action) returned invalid records", on: node.description)
    }
    let lineLimit = min(request.lines, ReportText.lineLimit / max(1, records.count))
    return zip(request.files, records).map { file, record in
      guard let data = record.text.flatMap({ Data(base64Encoded: $0) }) else {
        return TaskOutput(node: node, file: file)
      }
      var lines = Array(data.suffix(request.byteLimit))
        .split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)[...]
      if lines.last?.isEmpty == true { lines.removeLast() }
      // A line without its start may be a secret without the name that gives it away.
      let isCut = data.count >= request.byteLimit
      if isCut { lines = lines.dropFirst() }
      return TaskOutput(
        node: node, file: file,
        lines: lines.suffix(lineLimit).map { String(decoding: $0, as: UTF8.self) },
        isTruncated: isCut || lines.count > lineLimit)
    }
  }

  /// Returns what a node prints for files with these contents.
  package static func text(_ contents: [String]) -> String {
    contents.map { NodeReport.line(Record.kind, Record(text: Data($0.utf8).base64EncodedString())) }
      .joined() + NodeReport.end
  }
}
