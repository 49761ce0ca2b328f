import ForgeModel
package import ForgeNodeProtocol
internal import FoundationEssentials

/// A log entry as one flat JSON object: a line of `logs --output json`, schema 1.
package struct LogRecord: Codable, Hashable, Sendable {
  /// The version of this form.
  package var schema = 1
  package var node: String
  /// The time, ISO 8601 in UTC with microseconds.
  package var time: String
  /// Microseconds since 1970-01-01 00:00 UTC.
  package var timestampMicroseconds: Int64
  /// The unit with its suffix, or the container.
  package var unit: String
  package var pid: Int?
  /// syslog's priority, 0 to 7.
  package var priority: Int?
  /// What the program calls itself.
  package var identifier: String?
  package var message: String

  enum CodingKeys: String, CodingKey {
    case schema, node, time
    case timestampMicroseconds = "timestamp_us"
    case unit, pid, priority, identifier, message
  }

  package init(_ entry: LogEntry) {
    node = entry.node.description
    time = Self.iso(entry.microseconds)
    timestampMicroseconds = entry.microseconds
    unit = entry.unit
    pid = entry.pid
    priority = entry.priority
    identifier = entry.identifier
    message = entry.message
  }

  /// The object on one line.
  package var json: String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    let data = try? encoder.encode(self)
    return data.map { String(decoding: $0, as: UTF8.self) } ?? "{}"
  }

  /// A time with all its digits.
  static func iso(_ microseconds: Int64) -> String {
    let (seconds, micro) = microseconds.quotientAndRemainder(dividingBy: 1_000_000)
    let rest = String(micro)
    let date = Date(timeIntervalSince1970: Double(seconds))
    let text = date.formatted(Date.ISO8601FormatStyle())
    return text.dropLast() + "." + String(repeating: "0", count: max(0, 6 - rest.count)) + rest
      + "Z"
  }
}
