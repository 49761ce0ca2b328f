import ForgeClusterAccess
import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

extension Logs {
  /// The bounds of the doubling pause before a node is queried again.
  private static let pauses = (first: Duration.seconds(1), longest: Duration.seconds(15))

  /// Shows the existing logs sorted by time, and then follows each node until the task is canceled.
  /// `say` receives status messages. An unreachable node is reported once and then retried where
  /// its log left off. Returns early only if every node has failed permanently, and throws if no
  /// node has the requested logs.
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

  /// Follows one node's logs, first reading the existing entries if `known` is nil.
  private func follow(
    _ node: NodeSpec, _ query: Query, from known: Snapshot?, _ redactor: LogRedactor,
    show: @escaping @Sendable ([LogEntry]) async -> Void, say: @escaping @Sendable (String) -> Void
  ) async {
    let notifier = ReachabilityNotifier(node.name, isUnreachable: known == nil, say: say)
    var snapshot = known
    var redactor = redactor
    var pause = Self.pauses.first
    while snapshot == nil {
      guard (try? await clock.sleep(for: pause)) != nil else { return }
      pause = min(pause * 2, Self.pauses.longest)
      do throws(ForgeError) {
        let first = try await self.snapshot(query, node)
        notifier.reportReachable()
        await show(redactor.redacted(first.entries))
        snapshot = first
      } catch {
        if Task.isCancelled || error.disposition == .final { return }
      }
    }
    guard let snapshot else { return }
    // The redactor that processed the existing entries also processes the new ones, because a
    // multi-line secret may have started in the existing entries.
    let left = redactor
    let units = units(of: node, query)
    async let journal: Void = follow(
      node, units.units.isEmpty ? nil : LogRequest(units: units.units), at: snapshot.journalCursor,
      since: snapshot.reading, left, notifier, show)
    async let container: Void = follow(
      node, units.container.map { LogRequest(units: [], container: $0) },
      at: snapshot.containerCursor, since: snapshot.reading, left, notifier, show)
    _ = await (journal, container)
  }

  /// Follows one log source with a series of requests that each resume at the previous cursor.
  private func follow(
    _ node: NodeSpec, _ source: LogRequest?, at cursor: String?, since first: LogReport,
    _ redactor: LogRedactor, _ notifier: ReachabilityNotifier,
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
          request, on: node, timeout: .seconds(LogRequest.followSeconds + 60)
        ) { (chunk) async throws(ForgeError) in
          guard case .standardOutput(let bytes) = chunk else { return }
          let entries = exchange.feed(bytes)
          if exchange.reading.now != nil { notifier.reportReachable() }
          if !entries.isEmpty {
            await show(redactor.withLock { $0.redacted(entries) })
          }
          try exchange.reading.checkLineLimit()
        }
        pause = Self.pauses.first
        if exchange.cursor != request.cursor || clock.now.since(began) > pause {
          pause = .zero
        } else if !hasComplained {
          // A request that ends immediately had nothing to follow, because the container or the
          // journal does not exist.
          hasComplained = true
          notifier.reportProblem(exchange.reading.complaint)
        }
      } catch {
        if Task.isCancelled { return }
        notifier.reportFailure(error)
        if error.disposition == .final { return }
        pause = min(max(pause, Self.pauses.first) * 2, Self.pauses.longest)
      }
      request.cursor = exchange.cursor
      if pause > .zero, (try? await clock.sleep(for: pause)) == nil { return }
    }
  }
}

/// The response to one request to follow a log, and the cursor that it has reached.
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

  /// Returns the new entries in `bytes`. Docker repeats the last known entry, which is dropped.
  func feed(_ bytes: [UInt8]) -> [LogEntry] {
    state.withLock { state in
      let known = state.cursor ?? ""
      let entries = state.reading.feed(bytes).filter { !isContainer || $0.cursor > known }
      state.cursor = entries.last?.cursor ?? state.cursor
      return entries
    }
  }
}

private final class ReachabilityNotifier: Sendable {
  private let node: NodeName
  private let isUnreachable: Locked<Bool>
  private let say: @Sendable (String) -> Void

  init(_ node: NodeName, isUnreachable: Bool, say: @escaping @Sendable (String) -> Void) {
    self.node = node
    self.isUnreachable = Locked(isUnreachable)
    self.say = say
  }

  func reportFailure(_ error: ForgeError) {
    let hasChanged = isUnreachable.withLock { isUnreachable in
      defer { isUnreachable = true }
      return !isUnreachable
    }
    let more = error.disposition == .final ? "" : "; retrying until it responds"
    if hasChanged { say("\(error)\(more)") }
  }

  func reportProblem(_ text: String) {
    if !text.isEmpty { say("\(node): \(text)") }
  }

  func reportReachable() {
    let hasChanged = isUnreachable.withLock { isUnreachable in
      defer { isUnreachable = false }
      return isUnreachable
    }
    if hasChanged { say("\(node): reachable again") }
  }
}
