import ForgeClusterAccess
import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

extension Logs {
  /// The pauses before a node is asked again: doubled from the first to the longest.
  private static let pauses = (first: Duration.seconds(1), longest: Duration.seconds(15))

  /// Reads all nodes, then follows each until the task is cancelled.
  ///
  /// `show` gets what was there, all nodes by time, then what comes, as it comes; `say` what there
  /// is to know besides: a node that does not answer is said once and asked again, from the place
  /// where it was left. Throws category `configuration` when no node has what is asked for; returns
  /// early only when no node can be followed for good.
  package func follow(
    _ query: Query, on nodes: [NodeSpec], show: @escaping @Sendable ([LogEntry]) async -> Void,
    say: @escaping @Sendable (String) -> Void
  ) async throws(ForgeError) {
    try check(query, nodes)
    await connections.closing {
      let (report, byNode, redactor) = await snapshot(query, nodes)
      if !Task.isCancelled {
        await show(report.entries)
        for text in report.notes + report.failures.map(\.description) { say(text) }
      }
      await withTaskGroup(of: Void.self) { group in
        for node in nodes where !units(of: node, query).isEmpty {
          group.addTask {
            await follow(node, query, from: byNode[node.name], redactor, show: show, say: say)
          }
        }
      }
    }
  }

  /// Follows one node: until it was read once, that is tried; then its journal and its container.
  private func follow(
    _ node: NodeSpec, _ query: Query, from known: Snapshot?, _ redactor: LogRedactor,
    show: @escaping @Sendable ([LogEntry]) async -> Void, say: @escaping @Sendable (String) -> Void
  ) async {
    let voice = ReachabilityNotifier(node.name, isSilent: known == nil, say: say)
    var snapshot = known
    var redactor = redactor
    var pause = Self.pauses.first
    while snapshot == nil {
      guard (try? await clock.sleep(for: pause)) != nil else { return }
      pause = min(pause * 2, Self.pauses.longest)
      do throws(ForgeError) {
        let first = try await self.snapshot(query, node)
        voice.answers()
        await show(redactor.redacted(first.entries))
        snapshot = first
      } catch {
        if Task.isCancelled || error.disposition == .final { return }
      }
    }
    guard let snapshot else { return }
    // A secret may have begun in what was there.
    let left = redactor
    let units = units(of: node, query)
    async let journal: Void = follow(
      node, units.units.isEmpty ? nil : LogRequest(units: units.units), at: snapshot.journalCursor,
      since: snapshot.reading, left, voice, show)
    async let container: Void = follow(
      node, units.container.map { LogRequest(units: [], container: $0) },
      at: snapshot.containerCursor, since: snapshot.reading, left, voice, show)
    _ = await (journal, container)
  }

  /// Follows one source of a node, exchange by exchange.
  private func follow(
    _ node: NodeSpec, _ source: LogRequest?, at cursor: String?, since first: LogReport,
    _ redactor: LogRedactor, _ voice: ReachabilityNotifier,
    _ show: @escaping @Sendable ([LogEntry]) async -> Void
  ) async {
    guard var request = source else { return }
    request.follows = true
    request.cursor = cursor
    let redactor = Locked(redactor)
    var pause = Self.pauses.first
    var hasComplained = !first.faults.isEmpty
    while !Task.isCancelled {
      request.start = request.cursor == nil ? first.now.map { .epoch($0) } : nil
      let exchange = Exchange(node.name, request)
      let began = clock.now
      do throws(ForgeError) {
        _ = try await connections.stream(
          .readLogs(request), on: node, timeout: .seconds(LogRequest.followSeconds + 60)
        ) { (chunk) async throws(ForgeError) in
          guard case .standardOutput(let bytes) = chunk else { return }
          let entries = exchange.feed(bytes)
          if exchange.reading.now != nil { voice.answers() }
          if !entries.isEmpty {
            await show(redactor.withLock { $0.redacted(entries) })
          }
          try exchange.reading.checkLineLimit()
        }
        pause = Self.pauses.first
        if exchange.cursor != request.cursor || clock.now.since(began) > pause {
          pause = .zero
        } else if !hasComplained {
          // One that ends at once has nothing to follow: there is no such container, no journal.
          hasComplained = true
          voice.complain(exchange.reading.complaint)
        }
      } catch {
        if Task.isCancelled { return }
        voice.fails(error)
        if error.disposition == .final { return }
        pause = min(max(pause, Self.pauses.first) * 2, Self.pauses.longest)
      }
      request.cursor = exchange.cursor
      if pause > .zero, (try? await clock.sleep(for: pause)) == nil { return }
    }
  }
}

/// One exchange's reading, and the place it has come to.
private final class Exchange: Sendable {
  private struct State {
    var reading: LogReport
    var cursor: String?
  }

  private let state: Locked<State>
  private let isContainer: Bool

  init(_ node: NodeName, _ request: LogRequest) {
    state = Locked(
      State(
        reading: LogReport(node, container: request.container), cursor: request.cursor))
    isContainer = request.units.isEmpty
  }

  var cursor: String? { state.withLock(\.cursor) }
  var reading: LogReport { state.withLock(\.reading) }

  /// The new entries; Docker begins with the one that was the last before.
  func feed(_ bytes: [UInt8]) -> [LogEntry] {
    state.withLock { state in
      let known = state.cursor ?? ""
      let entries = state.reading.feed(bytes).filter { !isContainer || $0.cursor > known }
      state.cursor = entries.last?.cursor ?? state.cursor
      return entries
    }
  }
}

/// Says once that a node does not answer, and once that it does again.
private final class ReachabilityNotifier: Sendable {
  private let node: NodeName
  private let isSilent: Locked<Bool>
  private let say: @Sendable (String) -> Void

  init(_ node: NodeName, isSilent: Bool, say: @escaping @Sendable (String) -> Void) {
    self.node = node
    self.isSilent = Locked(isSilent)
    self.say = say
  }

  func fails(_ error: ForgeError) {
    let isNews = isSilent.withLock { isSilent in
      defer { isSilent = true }
      return !isSilent
    }
    let more = error.disposition == .final ? "" : "; retrying until it responds"
    if isNews { say("\(error)\(more)") }
  }

  func complain(_ text: String) {
    if !text.isEmpty { say("\(node): \(text)") }
  }

  func answers() {
    let isNews = isSilent.withLock { isSilent in
      defer { isSilent = false }
      return isSilent
    }
    if isNews { say("\(node): reachable again") }
  }
}
