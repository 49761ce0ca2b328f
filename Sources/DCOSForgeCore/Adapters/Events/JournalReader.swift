import ForgeKeys
package import ForgeModel
internal import SystemPackage

/// Reads a journal incrementally, so that it can follow a run that is still writing.
package struct JournalReader: Sendable {
  /// At most this many bytes are read at once. If the journal is longer, only its end is read.
  package static let limit = 32 << 20

  private let path: String
  private var offset: Int64?
  /// Counts the lines that could not be parsed, because they were partially written or have an
  /// unknown format.
  package private(set) var unreadable = 0
  /// This is true if the start of the journal was skipped, because the file is larger than
  /// ``limit``.
  package private(set) var isTruncated = false

  /// Creates a reader for the journal at `path`, which does not need to exist.
  package init(path: String) { self.path = path }

  /// Returns the events in the complete lines that were written since the last call. Throws a
  /// `configuration` error if the file cannot be read.
  package mutating func next() throws(ForgeError) -> [Event] {
    guard let (file, size) = try PrivateFile.open(path, for: .reading) else { return [] }
    defer { try? file.close() }
    let start = offset ?? max(0, size - Int64(Self.limit))
    let bytes: [UInt8]
    do {
      _ = try file.seek(offset: start, from: .start)
      bytes = try file.bytes(limit: Self.limit)
    } catch {
      throw ForgeError(
        .configuration, "the journal cannot be read", on: path, observed: "\(error)")
    }
    guard let end = bytes.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
    let skipsStart = offset == nil && start > 0
    isTruncated = isTruncated || skipsStart
    // If the start of the file was skipped, drop the partial first line.
    let partialLength = skipsStart ? bytes.prefix { $0 != UInt8(ascii: "\n") }.count : 0
    offset = start + Int64(end) + 1
    let lines = bytes[...end].dropFirst(partialLength).split(separator: UInt8(ascii: "\n"))
    let events = lines.compactMap { Event(line: $0) }
    unreadable += lines.count - events.count
    return events
  }
}

/// Contains the events of one run, as read from the journal.
package struct PastRun: Sendable {
  /// Runs are numbered from 1, in the order of the journal.
  package let number: Int
  /// Lists the run's events, of which the first is always `runStarted`.
  package private(set) var events: [Event]
  /// This is the name of the command that started the run, such as `up`.
  package let command: String
  package let cluster: String
  /// This is the number of planned steps.
  package let planned: Int

  /// Splits events into runs. Any events before the first `runStarted` event are dropped.
  package static func runs(in events: [Event]) -> [PastRun] {
    var runs: [PastRun] = []
    for event in events {
      if case .runStarted(let command, let cluster, let steps) = event.kind {
        runs.append(
          PastRun(
            number: runs.count + 1, events: [event], command: command, cluster: cluster,
            planned: steps))
      } else if !runs.isEmpty {
        runs[runs.count - 1].events.append(event)
      }
    }
    return runs
  }

  /// The start time is in milliseconds since 1970-01-01 00:00 UTC.
  package var began: Int64 { events.first?.wallMilliseconds ?? 0 }

  /// Returns the time from the start of the run to its last recorded event.
  package var elapsed: Duration { events.last?.elapsed ?? .zero }

  /// This is the run's exit status, or nil if the run was killed or is still in progress.
  package var status: ExitStatus? {
    if case .runFinished(let status, _)? = events.last?.kind { status } else { nil }
  }
}
