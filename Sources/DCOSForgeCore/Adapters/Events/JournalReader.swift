import ForgeKeys
package import ForgeModel
internal import SystemPackage

/// An incremental reader of a journal, which can follow a run that is still writing.
package struct JournalReader: Sendable {
  /// The most bytes to read at once. Of a longer journal, only the end is read.
  package static let limit = 32 << 20

  private let path: String
  private var offset: Int64?
  /// The number of lines that were partially written or have an unknown format.
  package private(set) var unreadable = 0
  package private(set) var isTruncated = false

  package init(path: String) { self.path = path }

  /// Returns the events in the complete lines that were written since the last call.
  package mutating func next() throws(ForgeError) -> [Event] {
    let lines = try nextLines().split(separator: UInt8(ascii: "\n"))
    let events = lines.compactMap { Event(line: $0) }
    unreadable += lines.count - events.count
    return events
  }

  /// Returns the last `count` runs that are `wanted`, and parses no line before them. The runs are
  /// therefore not numbered: each has number 1.
  package mutating func lastRuns(
    _ count: Int, where wanted: (PastRun) -> Bool
  ) throws(ForgeError) -> [PastRun] {
    var rest = try nextLines().dropLast()
    var runs: [PastRun] = []
    var events: [Event] = []
    while runs.count < count, !rest.isEmpty {
      let start = rest.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? rest.startIndex
      defer { rest = rest[..<start].dropLast() }
      guard let event = Event(line: rest[start...]) else {
        if start < rest.endIndex { unreadable += 1 }
        continue
      }
      events.append(event)
      guard case .runStarted = event.kind else { continue }
      runs += PastRun.runs(in: events.reversed()).filter(wanted)
      events = []
    }
    return runs.reversed()
  }

  private mutating func nextLines() throws(ForgeError) -> ArraySlice<UInt8> {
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
    return bytes[...end].dropFirst(partialLength)
  }
}

package struct PastRun: Sendable {
  /// The position in the journal, starting at 1.
  package let number: Int
  /// The events, of which the first is always `runStarted`.
  package private(set) var events: [Event]
  package let command: String
  package let cluster: String
  /// The number of planned steps.
  package let planned: Int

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

  /// The start time, in Unix milliseconds.
  package var began: Int64 { events.first?.wallMilliseconds ?? 0 }

  package var elapsed: Duration { events.last?.elapsed ?? .zero }

  /// The exit status, or nil if the run was killed or is still in progress.
  package var status: ExitStatus? {
    if case .runFinished(let status, _)? = events.lastOfRun?.kind { status } else { nil }
  }
}

extension [Event] {
  /// The last event that is not a prompt, because a snapshot's prompts come after its run's end.
  package var lastOfRun: Event? { last { if case .prompted = $0.kind { false } else { true } } }
}
