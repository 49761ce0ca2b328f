package import ForgeEvents
import ForgeHealth
package import ForgeModel
package import ForgePlanning
import ForgeSupport

/// A formatter of events as plain lines, for logs and pipes.
package struct PlainText: Sendable {
  private let nodeWidth: Int

  package init(nodes: [NodeName]) {
    nodeWidth = nodes.map(\.description.count).max().map { max($0, 7) } ?? 7
  }

  /// Returns an event's lines. `sameAs` is a node with the same error, which is then not repeated.
  package func lines(_ event: Event, sameAs: NodeName? = nil) -> [String] {
    let head = Self.head(event.elapsed)
    switch event.kind {
    case .runStarted(let command, let cluster, let steps):
      return [head + "\(command) \(cluster): \(steps.of("step"))"]
    case .stepStarted(let id, let limit, let attempt, _):
      let again = attempt > 1 ? ", attempt \(attempt)" : ""
      return [head + label(id) + "started (timeout \(limit.brief)\(again))"]
    case .stepProgress(let id, let detail, _):
      return [line(detail, of: id, at: event.elapsed)]
    case .stepRetrying(let id, let error, let delay):
      let reason = sameAs.map { $0 == id.node ? "same as before" : "same as on \($0)" }
      return [head + label(id) + "retrying in \(delay.brief): \(reason ?? error.description)"]
    case .stepFinished(let id, let outcome):
      if let sameAs { return [head + label(id) + "FAILED: same as on \(sameAs)"] }
      return outcomeLines(outcome, of: id).enumerated().map { index, line in
        head + label(id) + (index == 0 ? "" : "    ") + line
      }
    case .gateOpened(let id, let evidence):
      return evidence.map { head + label(id) + "evidence: " + $0 }
    case .prompted(let node, let detail): return [head + label("\(node)", "prompt") + detail]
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

  package func line(_ status: String, of id: StepID, at elapsed: Duration) -> String {
    Self.head(elapsed) + label(id) + "… " + status
  }

  private static func head(_ elapsed: Duration) -> String {
    "[" + String(repeating: " ", count: max(0, 6 - elapsed.brief.count)) + elapsed.brief + "] "
  }

  private func label(_ id: StepID) -> String {
    label(id.node?.description ?? id.hypervisor ?? "cluster", id.kind.rawValue)
  }

  private func label(_ node: String, _ activity: String) -> String {
    node.padded(to: nodeWidth) + "  " + activity.padded(to: 15) + " "
  }

  private func outcomeLines(_ outcome: StepOutcome, of id: StepID) -> [String] {
    switch outcome {
    case .changed(let detail): ["done: " + (detail.isEmpty ? "changed" : detail)]
    case .unchanged(let detail): ["ok" + (detail.isEmpty ? "" : ": " + detail)]
    case .failed(let error) where id.node == nil && !error.subject.isEmpty:
      ["FAILED: \(error.subject): \(error.summary)"] + error.detailLines
    case .failed(let error): ["FAILED: " + error.summary] + error.detailLines
    case .skipped(let because, _): ["skipped because of " + because.description]
    case .stopped: ["stopped"]
    }
  }
}

/// A filter for the output of a run that is not verbose. It leaves progress to ``WaitReminder``,
/// and reports an error that nodes share only once.
package struct PlainFilter: Sendable {
  private let spec: ClusterSpec
  private var firstNodeByError: [[String]: NodeName] = [:]
  /// The nodes whose failures were abbreviated, because each repeats that of the step `first`.
  private var repeats: [(node: NodeName, first: StepID)] = []

  package init(_ spec: ClusterSpec) { self.spec = spec }

  /// Returns whether to print the event. Call it with every event, in order.
  package mutating func shows(_ event: Event) -> Bool {
    switch event.kind {
    case .runStarted:
      firstNodeByError = [:]
      repeats = []
    case .stepProgress, .prompted: return false
    case .stepStarted, .stepFinished, .stepRetrying, .gateOpened, .interrupted, .runFinished: break
    }
    return true
  }

  /// Returns the earlier node with the same error, if any. Call it with every event, in order.
  package mutating func nodeThatFirstReported(_ event: Event) -> NodeName? {
    switch event.kind {
    case .stepRetrying(let id, let error, _):
      return nodeThatFirstReported(error, in: id, as: "retry")
    case .stepFinished(let id, .failed(let error)):
      guard let node = id.node, let first = nodeThatFirstReported(error, in: id, as: "failure")
      else {
        return nil
      }
      repeats.append((node, StepID(id.kind, first)))
      return first
    default: return nil
    }
  }

  private mutating func nodeThatFirstReported(_ error: ForgeError, in id: StepID, as form: String)
    -> NodeName?
  {
    guard let node = id.node else { return nil }
    let key =
      [form, id.kind.rawValue, spec.generalized(error.observed, of: node)]
      + error.groupingKey(on: node, in: spec)
    if let first = firstNodeByError[key] { return first }
    firstNodeByError[key] = node
    return nil
  }

  /// One line for each shared failure, with the nodes other than the first to report it.
  package var repeatLines: [String] {
    repeats.gathered(by: \.first).map { same in
      "\(same[0].first.kind.rawValue) \(same.map(\.node).nodeSet) FAILED: same as on "
        + "\(same[0].first.node?.description ?? "")"
    }
  }
}

extension ForgeError {
  package var detailLines: [String] {
    observed.split(whereSeparator: \.isNewline).map(String.init) + adviceLines
  }

  var adviceLines: [String] {
    next.possible.map(\.text).alternatives(after: "→ ", note: note)
      + (KnownFaults.of(self).map {
        ["known fault: \(AdvisedCommand.dcosforge(["explain", $0.id]))"]
      } ?? [])
  }
}

extension [String] {
  /// Returns one line for each alternative, aligned after `label`. Line breaks within one are left
  /// unindented, because they introduce text to paste.
  func alternatives(after label: String, note: String = "") -> [String] {
    let choices = enumerated().map { ($0 == 0 ? "" : "or ") + $1 }
    return (choices + (note.isEmpty ? [] : [note])).enumerated().map { index, line in
      (index == 0 ? label : String(repeating: " ", count: label.count)) + line
    }
  }
}
