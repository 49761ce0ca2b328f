package import ForgeEvents
package import ForgePlanning

/// A reminder of what each running step waits for, once the wait is unusual and then every minute.
/// A step reports its progress only when that changes, and CI services end a job that is silent.
package struct WaitReminder: Sendable {
  package static let interval = Duration.seconds(60)
  /// The shortest wait that counts as unusual.
  private static let shortestWait = Duration.seconds(15)

  private var running: [StepID: (due: Duration, status: String)] = [:]

  package init() {}

  /// Notes an event of the run. All events must be passed, in order.
  package mutating func note(_ event: Event) {
    switch event.kind {
    case .stepStarted(let id, _, _, _):
      let unusual = min(max(id.kind.row.typicalDuration * 2, Self.shortestWait), Self.interval)
      running[id] = (event.elapsed + unusual, "still running")
    case .stepProgress(let id, let detail, _): running[id]?.status = detail
    case .stepFinished(let id, _): running[id] = nil
    case .runStarted, .stepRetrying, .gateOpened, .prompted, .interrupted, .runFinished: break
    }
  }

  /// Returns the status of each step that is due at `elapsed`, the time since the run began.
  package mutating func due(at elapsed: Duration) -> [(step: StepID, status: String)] {
    let due = running.filter { $0.value.due <= elapsed }
    for id in due.keys { running[id]?.due = elapsed + Self.interval }
    return due.map { ($0.key, $0.value.status) }.sorted { "\($0.step)" < "\($1.step)" }
  }
}
