package import ForgeModel
import ForgeSupport
import FoundationEssentials

/// A parser for the output of a ``LogRequest``, in chunks that may end anywhere. It skips
/// truncated lines, and counts those that no size limit explains in ``unreadable``.
package struct LogReport: Sendable {
  /// The exit status of reading the journal or the container's log.
  private struct SourceRecord: Codable, Hashable {
    static let kind = "source"

    var name: String
    @InRange<NodeNumbers.ExitStatus> var status: Int
  }

  /// The node's time at the start of the script.
  private struct HeadRecord: Codable, Hashable {
    static let kind = "journal"

    @InRange<NodeNumbers.EpochSeconds> var now: Int64
  }

  private static let journalSource = "journal"
  private static let containerSource = "container"

  private let node: NodeName
  private let container: String
  private var rest: [UInt8] = []
  private var isSkipping = false
  private var received = 0
  /// The number of lines read so far, whether or not they are log entries.
  private var lines = 0
  private var lastNonEntryLine: [UInt8] = []
  private var hasErrorOutput = false
  /// The node's time when it started reading its logs, in seconds since 1970.
  package private(set) var now: Int64?
  /// One message for each journal or container log that could not be read.
  package private(set) var faults: [String] = []
  /// The number of journal lines that could not be parsed.
  package private(set) var unreadable = 0
  private var isLastLineUnreadable = false
  /// Whether the log exceeded the byte limit, so that the oldest lines are missing.
  package private(set) var isTruncated = false
  package private(set) var isComplete = false

  /// The length in bytes above which a line is skipped.
  static let lengthLimit = 1 << 20

  /// The last line that was not a log entry, which is usually a program's error message.
  package var complaint: String {
    ReportText.tail(String(decoding: lastNonEntryLine, as: UTF8.self))
  }

  package init(_ node: NodeName, container: String? = nil) {
    self.node = node
    self.container = container ?? ""
  }

  package static func entries(
    in output: String, of node: NodeName, container: String? = nil
  ) -> (entries: [LogEntry], reading: LogReport) {
    var reading = LogReport(node, container: container)
    let found = reading.feed(Array(output.utf8))
    return (sorted(found, container: container), reading)
  }

  /// Sorts entries oldest first. A container's arrive that way, but the journal's newest first.
  package static func sorted(_ found: [LogEntry], container: String?) -> [LogEntry] {
    let journal = found.filter { $0.unit != container }.reversed()
    return LogEntry.merged([Array(journal), found.filter { $0.unit == container }])
  }

  /// Returns the output that a node would print. Pass nil for a source that was not requested.
  package static func text(now: Int64, journal: [LogEntry]?, containerStatus: Int?) -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    var text = NodeReport.line(HeadRecord.kind, HeadRecord(now: now))
    if let journal {
      for case let line? in journal.map({ try? encoder.encode(PrintedEntry($0)) }) {
        text += String(decoding: line, as: UTF8.self) + "\n"
      }
      text += NodeReport.line(SourceRecord.kind, SourceRecord(name: journalSource, status: 0))
    }
    if let containerStatus {
      let source = SourceRecord(name: containerSource, status: containerStatus)
      text += NodeReport.line(SourceRecord.kind, source)
    }
    return text + NodeReport.end
  }

  /// Parses the next chunk, and returns the entries that it completes, in order of arrival.
  package mutating func feed(_ bytes: [UInt8]) -> [LogEntry] {
    var entries: [LogEntry] = []
    var from = bytes.startIndex
    while let end = bytes[from...].firstIndex(of: UInt8(ascii: "\n")) {
      lines += 1
      guard lines <= ReportText.lineLimit else { return entries }
      let line = rest.isEmpty ? bytes[from..<end] : (rest + bytes[from..<end])[...]
      rest = []
      if isSkipping { countUnreadable() } else { take(line, &entries) }
      isSkipping = false
      from = end + 1
    }
    if !isSkipping { rest += bytes[from...] }
    if rest.count > Self.lengthLimit {
      rest = []
      isSkipping = true
    }
    return entries
  }

  package func checkLineLimit(advice: String = "") throws(ForgeError) {
    guard lines > ReportText.lineLimit else { return }
    throw ForgeError(
      .step, "sent more than \(ReportText.lineLimit) lines", on: node.description,
      observed: "the rest was not read", next: [.external(.fixNode, advice)])
  }

  private mutating func take(_ line: ArraySlice<UInt8>, _ entries: inout [LogEntry]) {
    guard let first = line.first else { return }
    if (0x30...0x39).contains(first), let entry = containerEntry(line) {
      entries.append(entry)
      received += line.count + 1
      return
    }
    guard first == UInt8(ascii: "{") else {
      lastNonEntryLine = Array(line.prefix(300))
      hasErrorOutput = true
      return
    }
    if let entry = (try? ForeignJSON.decode(JournalLine.self, from: Data(line)))?.entry(on: node) {
      received += line.count + 1
      isLastLineUnreadable = false
      entries.append(entry)
    } else {
      record(String(decoding: line, as: UTF8.self))
    }
  }

  private mutating func countUnreadable() {
    unreadable += 1
    isLastLineUnreadable = true
  }

  private mutating func record(_ line: String) {
    let report = NodeReport(reading: line)
    if let head = report.records(HeadRecord.kind, as: HeadRecord.self).first {
      now = head.now
    } else if let source = report.records(SourceRecord.kind, as: SourceRecord.self)
      .first
    {
      // When the byte limit is reached, the program dies of SIGPIPE (128 + 13) or handles the
      // broken pipe itself.
      let isFull = source.status == 141 || received > LogRequest.byteLimit - Self.lengthLimit / 16
      if isFull {
        isTruncated = true
        if isLastLineUnreadable { unreadable -= 1 }
      } else if let fault = Self.fault(source) {
        faults.append(fault + (hasErrorOutput ? ": \(complaint)" : ""))
      }
      received = 0
      hasErrorOutput = false
      isLastLineUnreadable = false
    } else if line == NodeReport.end.dropLast() {
      isComplete = true
    } else {
      countUnreadable()
    }
  }

  private static func fault(_ source: SourceRecord) -> String? {
    let program = source.name == Self.containerSource ? "docker logs" : "journalctl"
    switch source.status {
    case 0: return nil
    case 124, 137: return "\(program) timed out after \(LogRequest.readSeconds) s"
    case 127: return "\(program) is not installed"
    default: return "\(program) exited with status \(source.status)"
    }
  }

  /// Parses a line of `docker logs --timestamps`, such as `2024-05-01T12:30:00.123456789Z text`.
  private func containerEntry(_ line: ArraySlice<UInt8>) -> LogEntry? {
    let blank = line.firstIndex(of: UInt8(ascii: " ")) ?? line.endIndex
    let stamp = String(decoding: line[..<blank], as: UTF8.self)
    guard let microseconds = Self.microseconds(stamp) else { return nil }
    return LogEntry(
      node: node, microseconds: microseconds, unit: container,
      message: String(decoding: line[blank...].dropFirst(), as: UTF8.self), cursor: stamp)
  }

  private static func microseconds(_ stamp: String) -> Int64? {
    let parts = stamp.split(separator: ".", omittingEmptySubsequences: false)
    let style = Date.ISO8601FormatStyle()
    guard stamp.hasSuffix("Z"), parts.count <= 2,
      let date = try? style.parse(parts.count == 2 ? "\(parts[0])Z" : stamp)
    else { return nil }
    let fraction = parts.count == 2 ? parts[1].dropLast().prefix(6) : ""
    guard let micro = UInt32((fraction + "000000").prefix(6)),
      let seconds = Int64(exactly: date.timeIntervalSince1970.rounded(.down)),
      NodeNumbers.EpochSeconds.range.contains(seconds)
    else { return nil }
    return seconds * 1_000_000 + Int64(micro)
  }
}
