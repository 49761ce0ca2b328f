import ForgeClusterAccess
package import ForgeDCOS
package import ForgeEngine
package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
package import ForgeRedaction
import ForgeSupport

/// A reader of the nodes' journals.
package struct Logs: Sendable {
  package struct Query: Hashable, Sendable {
    /// The components to read. Empty means the defaults for each node's role.
    package var sources: [LogSource] = []
    /// The number of each node's newest lines to read, or nil for all that the byte limit allows.
    package var lines: Int?
    /// The point at which to start, or nil for the oldest entry.
    package var start: LogRequest.Start?
    package var isThisBootOnly = false

    package init() {}
  }

  package struct Report: Sendable {
    /// The entries of all nodes, sorted by time and redacted.
    package var entries: [LogEntry] = []
    package var failures: [ForgeError] = []
    /// The notices about lines omitted because they were unreadable or exceeded a size limit.
    package var notes: [String] = []
  }

  /// The memory limit for the entries of all nodes together, in bytes.
  static let keptLimit = 64 << 20

  let spec: ClusterSpec
  let connections: NodeConnections
  let clock: any ForgeClock
  let redaction: Redaction

  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, redaction: Redaction
  ) {
    self.spec = spec
    self.connections = NodeConnections(spec, keys: keys, shell: context.shell)
    self.clock = context.clock
    self.redaction = redaction
  }

  package func units(of node: NodeSpec, _ query: Query) -> LogSource.Units {
    query.sources.isEmpty
      ? LogSource.usual(for: node.role, spec.dcos.version)
      : LogSource.units(of: query.sources, for: node.role, spec.dcos.version)
  }

  package func read(
    _ query: Query, on nodes: [NodeSpec]
  ) async throws(ForgeError) -> Report {
    try check(query, nodes)
    return await connections.closing { await snapshot(query, nodes).report }
  }

  func check(_ query: Query, _ nodes: [NodeSpec]) throws(ForgeError) {
    guard nodes.allSatisfy({ units(of: $0, query).isEmpty }) else { return }
    throw ForgeError(
      .configuration, "no selected node has that component",
      on: nodes.map(\.name.description).joined(separator: ", "),
      next: [.external(.changeArguments, "components depend on the role: select other nodes")])
  }

  /// One node's existing log entries, and the cursors at which following continues.
  struct Snapshot: Sendable {
    var entries: [LogEntry]
    var reading: LogReport
    /// Whether entries were dropped because of the memory limit.
    var isFull: Bool
    var journalCursor: String?
    var containerCursor: String?
  }

  func snapshot(
    _ query: Query, _ nodes: [NodeSpec]
  ) async -> (report: Report, byNode: [NodeName: Snapshot], redactor: LogRedactor) {
    let asked = nodes.filter { !units(of: $0, query).isEmpty }
    let results = await connections.onEach(asked) { (node) async throws(ForgeError) in
      try await snapshot(query, node, room: Self.keptLimit / max(1, asked.count))
    }
    var report = Report()
    var byNode: [NodeName: Snapshot] = [:]
    for node in asked {
      switch results[node.name] {
      case .success(let snapshot):
        byNode[node.name] = snapshot
        report.failures += snapshot.reading.faults.map {
          ForgeError(.step, $0, on: node.name.description)
        }
        let unreadable = snapshot.reading.unreadable
        if unreadable > 0 {
          report.notes.append(
            "\(node.name): \(unreadable) \(unreadable == 1 ? "line" : "lines") could not be read")
        }
        if snapshot.reading.isTruncated {
          report.notes.append(
            "\(node.name): only the newest \(LogRequest.byteLimit >> 20) MiB are shown; "
              + "specify a component or a later --since")
        }
        if snapshot.isFull {
          report.notes.append(
            "\(node.name): the combined logs exceed \(Self.keptLimit >> 20) MiB, so some lines "
              + "are omitted; specify fewer nodes or a later --since"
          )
        }
      case .failure(let error): report.failures.append(error)
      case nil: break
      }
    }
    var redactor = LogRedactor(redaction)
    report.entries = redactor.redacted(
      LogEntry.merged(asked.compactMap { byNode[$0.name]?.entries }))
    return (report, byNode, redactor)
  }

  /// Reads one node's existing log entries into at most `room` bytes of memory.
  func snapshot(
    _ query: Query, _ node: NodeSpec, room: Int = keptLimit
  ) async throws(ForgeError) -> Snapshot {
    let units = units(of: node, query)
    var request = LogRequest(
      units: units.units, container: units.container, lines: query.lines, start: query.start)
    request.isThisBootOnly = query.isThisBootOnly
    let incoming = Locked(IncomingLogs(node.name, container: units.container, room: room))
    let status = try await connections.stream(
      request, on: node, timeout: .seconds(2 * LogRequest.readSeconds + 10)
    ) { (chunk) throws(ForgeError) in
      try incoming.withLock { (logs) throws(ForgeError) in try logs.take(chunk) }
    }
    let (found, reading, result) = incoming.withLock { ($0.entries, $0.reading, $0.result(status)) }
    let isFull = incoming.withLock(\.isFull)
    guard result.succeeded else {
      throw NodeReport.failure(result, of: "reading the journal", on: node.name.description)
    }
    let entries = LogReport.sorted(found, container: units.container)
    guard reading.isComplete else {
      throw ForgeError(
        .step, "the journal output was truncated", on: node.name.description,
        observed: NodeReport.tail(result), disposition: .retry)
    }
    return Snapshot(
      entries: entries, reading: reading, isFull: isFull,
      journalCursor: entries.last { $0.unit != units.container }?.cursor,
      containerCursor: entries.last { $0.unit == units.container }?.cursor)
  }
}

private struct IncomingLogs {
  /// The memory counted for each entry besides its text, in bytes.
  private static let entrySize = 256

  private(set) var reading: LogReport
  private(set) var entries: [LogEntry] = []
  private(set) var isFull = false
  private var room: Int
  private var errors: [UInt8] = []

  init(_ node: NodeName, container: String?, room: Int) {
    reading = LogReport(node, container: container)
    self.room = room
  }

  mutating func take(_ chunk: OutputChunk) throws(ForgeError) {
    switch chunk {
    case .standardOutput(let bytes):
      for entry in reading.feed(bytes) {
        room -= Self.entrySize + entry.message.utf8.count + entry.cursor.utf8.count
        if room >= 0 { entries.append(entry) } else { isFull = true }
      }
      try reading.checkLineLimit(advice: "specify a component or a later --since")
    case .standardError(let bytes): errors = Array((errors + bytes).suffix(4096))
    }
  }

  func result(_ status: CommandResult.Status) -> CommandResult {
    CommandResult(status: status, standardError: String(decoding: errors, as: UTF8.self))
  }
}

/// A redactor of log entries that also finds a secret spanning several entries of one process.
struct LogRedactor: Sendable {
  private struct Source: Hashable {
    var node: NodeName
    var unit: String
    var pid: Int?
  }

  private let redaction: Redaction
  private var streams: [Source: Redaction.Stream] = [:]

  init(_ redaction: Redaction) { self.redaction = redaction }

  /// Redacts the entries, which must come oldest first and continue from the previous call.
  mutating func redacted(_ entries: [LogEntry]) -> [LogEntry] {
    var entries = entries
    let sources = Dictionary(grouping: entries.indices) { index in
      Source(node: entries[index].node, unit: entries[index].unit, pid: entries[index].pid)
    }
    for (source, indices) in sources {
      var stream = streams[source] ?? Redaction.Stream(redaction)
      let messages = stream.texts(indices.map { entries[$0].message })
      for (index, message) in zip(indices, messages) { entries[index].message = message }
      streams[source] = stream.hasNoOpenSecret ? nil : stream
    }
    return entries
  }
}
