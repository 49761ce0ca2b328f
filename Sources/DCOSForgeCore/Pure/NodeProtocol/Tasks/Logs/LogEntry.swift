package import ForgeModel

/// One message from a systemd journal or a container's log.
package struct LogEntry: Hashable, Sendable {
  package var node: NodeName
  /// The time by the node's clock, in microseconds since 1970.
  package var microseconds: Int64
  /// The systemd unit, including its suffix, or the container.
  package var unit: String
  package var pid: Int?
  /// The syslog priority, from 0 for an emergency to 7 for debugging.
  package var priority: Int?
  /// The program's syslog identifier.
  package var identifier: String?
  package var message: String
  /// The position from which a later request resumes reading after this entry.
  package var cursor: String

  package init(
    node: NodeName, microseconds: Int64, unit: String, pid: Int? = nil, priority: Int? = nil,
    identifier: String? = nil, message: String, cursor: String = ""
  ) {
    self.node = node
    self.microseconds = microseconds
    self.unit = unit
    self.pid = pid
    self.priority = priority
    self.identifier = identifier
    self.message = message
    self.cursor = cursor
  }

  /// Merges logs by time, preserving the given order of entries with the same timestamp.
  package static func merged(_ logs: [[LogEntry]]) -> [LogEntry] {
    logs.joined().enumerated().sorted { one, other in
      (one.element.microseconds, one.offset) < (other.element.microseconds, other.offset)
    }.map(\.element)
  }
}

/// A field in `journalctl --all -o json`: a string, a byte array if it is not UTF-8, or an array of
/// values.
private struct JournalField: Decodable {
  var text: String

  init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    if container.decodeNil() {
      text = ""
    } else if let plain = try? container.decode(String.self) {
      text = plain
    } else if let bytes = try? container.decode([UInt8].self) {
      text = String(decoding: bytes, as: UTF8.self)
    } else {
      text = try container.decode([JournalField].self).map(\.text).joined(separator: "\n")
    }
  }
}

/// The fields of a journal entry that dcosforge displays (see systemd.journal-fields(7)).
struct JournalLine: Decodable {
  fileprivate enum CodingKeys: String, CodingKey {
    case cursor = "__CURSOR"
    case time = "__REALTIME_TIMESTAMP"
    case message = "MESSAGE"
    case object = "OBJECT_SYSTEMD_UNIT"
    case about = "UNIT"
    case unit = "_SYSTEMD_UNIT"
    case pid = "_PID"
    case priority = "PRIORITY"
    case identifier = "SYSLOG_IDENTIFIER"
  }

  private var cursor: JournalField
  private var time: JournalField
  private var message: JournalField?
  private var object, about, unit, pid, priority, identifier: JournalField?

  init(from decoder: any Decoder) throws {
    let fields = try decoder.container(keyedBy: CodingKeys.self)
    cursor = try fields.decode(JournalField.self, forKey: .cursor)
    time = try fields.decode(JournalField.self, forKey: .time)
    func optional(_ key: CodingKeys) throws -> JournalField? {
      try fields.decodeIfPresent(JournalField.self, forKey: key)
    }
    message = try optional(.message)
    object = try optional(.object)
    about = try optional(.about)
    unit = try optional(.unit)
    pid = try optional(.pid)
    priority = try optional(.priority)
    identifier = try optional(.identifier)
  }

  func entry(on node: NodeName) -> LogEntry? {
    guard let microseconds = NodeNumbers.EpochMicroseconds.read(time.text) else { return nil }
    return LogEntry(
      node: node, microseconds: microseconds,
      unit: (object ?? about ?? unit ?? identifier)?.text ?? "",
      pid: pid.flatMap { NodeNumbers.Process.read($0.text) },
      priority: priority.flatMap { NodeNumbers.Priority.read($0.text) },
      identifier: identifier?.text, message: message?.text ?? "", cursor: cursor.text)
  }
}

/// A log entry that encodes as in `journalctl -o json`, with every field as a string.
struct PrintedEntry: Encodable {
  private let entry: LogEntry

  init(_ entry: LogEntry) {
    self.entry = entry
  }

  func encode(to encoder: any Encoder) throws {
    var fields = encoder.container(keyedBy: JournalLine.CodingKeys.self)
    try fields.encode(entry.cursor, forKey: .cursor)
    try fields.encode(String(entry.microseconds), forKey: .time)
    try fields.encode(entry.message, forKey: .message)
    try fields.encode(entry.unit, forKey: .unit)
    try fields.encodeIfPresent(entry.pid.map { String($0) }, forKey: .pid)
    try fields.encodeIfPresent(entry.priority.map { String($0) }, forKey: .priority)
    try fields.encodeIfPresent(entry.identifier, forKey: .identifier)
  }
}
