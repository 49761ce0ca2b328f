/// A request to read a node's systemd journals, one container's log, or both.
package struct LogRequest: Hashable, Sendable {
  package enum Start: Hashable, Sendable {
    /// Reading starts this many seconds before the node's current time.
    case secondsAgo(Int64)
    /// Reading starts at this time, in seconds since 1970-01-01 00:00 UTC.
    case epoch(Int64)
  }

  /// The journals of these systemd units are read. Each name includes its suffix, such as
  /// `.service`. The list is empty if only a container's log is read.
  package var units: [String]
  /// The log of this Docker container is read too.
  package var container: String?
  /// At most this many of the newest lines are read. If nil, only the byte limit applies.
  package var lines: Int?
  /// Reading of the log starts at this time, or at the oldest entry if this is nil.
  package var start: Start?
  package var isThisBootOnly = false
  /// If true, systemd's own messages about the units are omitted from the output.
  package var omitsSystemd = false
  /// Reading resumes after this position, which is a journal cursor or a container log's timestamp.
  package var cursor: String?
  /// If true, the node keeps sending new entries for ``followSeconds``.
  package var follows = false

  /// A node sends at most this many bytes per SSH exchange from the journal, and as many again from
  /// the container.
  package static let byteLimit = 4 << 20
  /// A node may spend this long reading existing entries.
  package static let readSeconds = 45
  /// One SSH exchange follows the log for this long, and the next one resumes where it ended.
  package static let followSeconds = 600

  package init(units: [String], container: String? = nil, lines: Int? = nil, start: Start? = nil) {
    self.units = units
    self.container = container
    self.lines = lines
    self.start = start
  }
}
