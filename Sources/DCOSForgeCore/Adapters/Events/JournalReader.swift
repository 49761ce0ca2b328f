import ForgeKeys
package import ForgeModel
internal import SystemPackage

/// Reads a journal, and reads on in one that a run is writing.
package struct JournalReader: Sendable {
  /// The most bytes that are read at once: of a longer journal, its end.
  package static let limit = 32 << 20

  private let path: String
  private var offset: Int64?
  /// How many lines could not be read: torn by a kill, or written by nobody that we know.
  package private(set) var unreadable = 0
  /// Whether the journal is longer than what was read of it.
  package private(set) var isCut = false

  /// Names the journal; it need not be there.
  package init(path: String) { self.path = path }

  /// The events of the whole lines that were written since the last call.
  ///
  /// Throws category `configuration`.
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
    isCut = isCut || offset == nil && start > 0
    // It then begins within a line.
    let torn = offset == nil && start > 0 ? bytes.prefix { $0 != UInt8(ascii: "\n") }.count : 0
    offset = start + Int64(end) + 1
    let lines = bytes[...end].dropFirst(torn).split(separator: UInt8(ascii: "\n"))
    let events = lines.compactMap { Event(line: $0) }
    unreadable += lines.count - events.count
    return events
  }
}

/// A run of dcosforge as the journal has it.
package struct PastRun: Sendable {
  /// Its place in the journal, from 1.
  package let number: Int
  /// What happened, its beginning first.
  package private(set) var events: [Event]
  /// The operator's word for it.
  package let command: String
  package let cluster: String
  /// How many steps were planned.
  package let planned: Int

  /// The runs that events belong to; what stands before the first beginning belongs to none.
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

  /// When it began, in milliseconds since 1970-01-01 00:00 UTC.
  package var began: Int64 { events.first?.wallMilliseconds ?? 0 }

  /// The time from its beginning to the last thing that is known of it.
  package var elapsed: Duration { events.last?.elapsed ?? .zero }

  /// Its exit code; nil when it did not come to its end.
  package var status: ExitStatus? {
    if case .runFinished(let status, _)? = events.last?.kind { status } else { nil }
  }
}
