package import ForgeEvents
import ForgeHealth
package import ForgeModel
import ForgePlanning
import ForgeSupport

/// Events as lines for logs and pipes: elapsed time, node, step, what happened.
package struct PlainText: Sendable {
  private let nodeWidth: Int

  /// Makes a form whose node column fits the cluster's names.
  package init(nodes: [NodeName]) {
    nodeWidth = nodes.map(\.description.count).max().map { max($0, 7) } ?? 7
  }

  /// The lines of an event; none for those that only a live view needs.
  package func lines(_ event: Event) -> [String] {
    let head =
      "[" + String(repeating: " ", count: max(0, 6 - event.elapsed.brief.count))
      + event.elapsed.brief + "] "
    switch event.kind {
    case .runStarted(let command, let cluster, let steps):
      return [head + "\(command) \(cluster): \(steps.of("step"))"]
    case .stepStarted(let id, let limit, let attempt, _):
      let again = attempt > 1 ? ", attempt \(attempt)" : ""
      return [head + label(id) + "started (timeout \(limit.brief)\(again))"]
    case .stepProgress(let id, let detail, _):
      return [head + label(id) + "… " + detail]
    case .stepRetrying(let id, let error, let delay):
      return [head + label(id) + "retrying in \(delay.brief): \(error)"]
    case .stepFinished(let id, let outcome):
      return outcomeLines(outcome).enumerated().map { index, line in
        head + label(id) + (index == 0 ? "" : "    ") + line
      }
    case .gateOpened(let id, let evidence):
      return evidence.map { head + label(id) + "evidence: " + $0 }
    case .interrupted(let again):
      return [
        head
          + (again
            ? "stopping immediately"
            : "stopping after the running steps; press Ctrl-C again to stop immediately")
      ]
    case .runFinished(let status, let elapsed):
      return [head + "finished with exit code \(status.rawValue) after \(elapsed.brief)"]
    }
  }

  private func label(_ id: StepID) -> String {
    let node = id.node?.description ?? id.hypervisor ?? "cluster"
    return node.padded(to: nodeWidth) + "  " + id.kind.rawValue.padded(to: 15) + " "
  }

  private func outcomeLines(_ outcome: StepOutcome) -> [String] {
    switch outcome {
    case .changed(let detail): ["done: " + (detail.isEmpty ? "changed" : detail)]
    case .unchanged(let detail): ["ok" + (detail.isEmpty ? "" : ": " + detail)]
    case .failed(let error): ["FAILED: " + error.summary] + error.detailLines
    case .skipped(let because, _): ["skipped because of " + because.description]
    case .stopped: ["stopped"]
    }
  }
}

/// Chooses the events that are worth a line where nobody asked for all: of what a step says while
/// it works, the last thing once a minute.
package struct PlainFilter: Sendable {
  private static let pause = Duration.seconds(60)
  /// When each running step was last shown.
  private var shown: [StepID: Duration] = [:]

  package init() {}

  /// Whether the event gets its line; takes every event, in order.
  package mutating func shows(_ event: Event) -> Bool {
    switch event.kind {
    case .stepStarted(let id, _, _, _): shown[id] = event.elapsed
    case .stepFinished(let id, _): shown[id] = nil
    case .stepProgress(let id, _, _):
      guard event.elapsed - (shown[id] ?? .zero) >= Self.pause else { return false }
      shown[id] = event.elapsed
    case .runStarted, .stepRetrying, .gateOpened, .interrupted, .runFinished: break
    }
    return true
  }
}

extension ForgeError {
  /// What was seen, what to do, and the known fault, a line each.
  package var detailLines: [String] {
    observed.split(whereSeparator: \.isNewline).map(String.init) + adviceLines
  }

  /// What to do, and the known fault.
  var adviceLines: [String] {
    (advice.isEmpty ? [] : ["→ " + advice])
      + (KnownFaults.of(self).map { ["known fault: dcosforge explain \($0.id)"] } ?? [])
  }
}
