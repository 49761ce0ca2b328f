import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport
internal import FoundationEssentials

/// One line of `logs --output json`.
package struct LogRecord: Codable, Hashable, Sendable {
  package var schema = 1
  package var node: String
  /// The time in ISO 8601 format, in UTC, with microseconds.
  package var time: String
  /// The time since the Unix epoch.
  package var timestampMicroseconds: Int64
  /// The systemd unit, including its suffix, or the container.
  package var unit: String
  package var pid: Int?
  /// The syslog priority, from 0 to 7.
  package var priority: Int?
  /// The syslog identifier.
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

  package var json: String { (try? lineJSON()) ?? "{}" }

  static func iso(_ microseconds: Int64) -> String {
    let (seconds, micro) = microseconds.quotientAndRemainder(dividingBy: 1_000_000)
    let date = Date(timeIntervalSince1970: Double(seconds))
    return date.formatted(Date.ISO8601FormatStyle()).dropLast() + ".\(micro.zeroPadded(to: 6))Z"
  }
}
