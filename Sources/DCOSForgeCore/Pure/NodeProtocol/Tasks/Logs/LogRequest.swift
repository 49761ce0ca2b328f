package import ForgeModel

/// A request to read a node's systemd journals, one container's log, or both.
package struct LogRequest: Hashable, Sendable {
  package enum Start: Hashable, Sendable {
    case secondsAgo(Int64)
    /// A time in seconds since 1970.
    case epoch(Int64)
  }

  /// The systemd units to read, each with its suffix, such as `.service`.
  package var units: [String]
  package var container: String?
  /// The number of newest lines to read, or nil if only the byte limit applies.
  package var lines: Int?
  /// The time to start at, or nil for the oldest entry.
  package var start: Start?
  package var isThisBootOnly = false
  package var omitsSystemd = false
  /// The position to resume after: a journal cursor or a container log's timestamp.
  package var cursor: String?
  /// Whether the node keeps sending new entries for ``followSeconds``.
  package var follows = false

  /// The most bytes per SSH exchange from the journal, and as many again from the container.
  package static let byteLimit = 4 << 20
  /// The time that a node may spend reading existing entries.
  package static let readSeconds = 45
  /// The time that one SSH exchange follows the log. The next resumes where it ended.
  package static let followSeconds = 600

  package init(units: [String], container: String? = nil, lines: Int? = nil, start: Start? = nil) {
    self.units = units
    self.container = container
    self.lines = lines
    self.start = start
  }
}

extension LogRequest: NodeTask {
  package typealias Report = (entries: [LogEntry], reading: LogReport)
  package static let name = "read-logs"
  package var action: String { "reading the journal" }

  package var outputLimit: Int { 2 * Self.byteLimit + NodeReport.smallLimit }

  package var variables: ScriptVariables {
    let containerStart = (units.isEmpty ? cursor : nil) ?? start?.dockerLogsArgument
    return [
      "units": units, "container": container, "lines": lines, "since": start?.journalctlArgument,
      "boot": isThisBootOnly, "own": omitsSystemd, "cursor": cursor,
      "container_since": containerStart, "follow": follows,
      "seconds": follows ? Self.followSeconds : Self.readSeconds, "limit": Self.byteLimit,
    ]
  }

  package func report(of result: CommandResult, on node: NodeName) -> Report {
    LogReport.entries(in: result.standardOutput, of: node, container: container)
  }
}
