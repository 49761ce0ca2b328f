import ForgeDCOS
package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport
package import ForgeWorkflows

package struct DiagnosisResult: PrintedResult {
  private let spec: ClusterSpec
  private let diagnosis: Diagnosis
  private let trial: [TrialResult]?
  private let time: Int64

  package init(
    _ spec: ClusterSpec, _ diagnosis: Diagnosis, trial: [TrialResult]? = nil, at time: Int64
  ) {
    self.time = time
    self.trial = trial
    self.spec = spec
    self.diagnosis = diagnosis
  }

  package var record: DiagnosisRecord { DiagnosisRecord(spec, diagnosis, trial: trial, at: time) }

  package var lines: [String] {
    let health = diagnosis.health
    let status = StatusText(spec, health)
    if let lines = status.obstacleLines { return lines }
    let groups: [(String, [NodeHealth])] = [
      ("masters", health.nodes.filter { $0.role == .master }),
      ("agents", health.nodes.filter(\.role.isAgent)),
      ("bootstrap", health.nodes.filter { $0.role == .bootstrap }),
    ]
    var lines: [String] = groups.filter { !$0.1.isEmpty }.flatMap { checkTable($0.0, $0.1) }
    lines += trialLines + explanation
    lines += status.drift + status.closingLines
    let failed = (trial ?? []).filter { $0.outcome == .failed }.map(\.node)
    if !failed.isEmpty {
      lines[lines.count - 1] =
        "\(spec.name) is degraded: the trial task failed on \(failed.nodeSet)"
    }
    return lines
  }

  private var trialLines: [String] {
    guard let trial, !trial.isEmpty else { return [] }
    var lines = ["TRIAL TASK"]
    for outcome in TrialResult.Outcome.allCases {
      let word = outcome == .notTested ? "not tested" : outcome.rawValue
      let reasons = trial.filter { $0.outcome == outcome }.map { (node: $0.node, text: $0.reason) }
      for (nodes, text) in spec.folded(reasons) {
        lines.append("  \(word): \(nodes.nodeSet)" + (text.isEmpty ? "" : ": \(text)"))
      }
    }
    if let failed = trial.first(where: { $0.outcome == .failed }) {
      lines += failed.next.map(\.text).alternatives(after: "  next: ")
    }
    return lines + [""]
  }

  private func checkTable(_ title: String, _ nodes: [NodeHealth]) -> [String] {
    var table = Table(header: [title.uppercased(), "", ""])
    for component in HealthComponent.allCases {
      let parts = nodes.compactMap { node in node[component].map { (node.node, $0) } }
      guard !parts.isEmpty else { continue }
      let bad = parts.filter { $0.1.state != .ok }
      let waiting = bad.filter { $0.1.waitsOn != nil }
      let own = bad.filter { $0.1.waitsOn == nil }
      let state = own.map(\.1.state).max() ?? (waiting.isEmpty ? .ok : nil)
      let seen = spec.folded(own.map { ($0.0, $0.1.evidence) })
      var words = seen.prefix(3).map { "\($0.nodes.nodeSet): \($0.text)" }
      if seen.count > 3 {
        words.append("and \(seen.dropFirst(3).flatMap(\.nodes).count) more")
      }
      let causes = waiting.compactMap { node, part in part.waitsOn.map { (node: node, on: $0) } }
      let shared = Set(causes.filter { $0.on.node != $0.node }.map(\.on))
      words += causes.gathered { shared.contains($0.on) ? "\($0.on)" : $0.on.component.rawValue }
        .map { same in
          let cause = same[0].on
          let isOne = same.allSatisfy { $0.on == cause }
          return "\(same.map(\.node).nodeSet): blocked by "
            + (isOne ? "\(cause)" : "\(cause.component.rawValue) on each")
        }.sorted()
      table.add([
        "  \(component.rawValue)", state?.rawValue ?? "waiting",
        words.isEmpty ? "\(parts.count) of \(parts.count)" : words.joined(separator: "\n"),
      ])
    }
    return table.lines + [""]
  }

  private var explanation: [String] {
    guard let cause = diagnosis.health.firstCause else {
      return diagnosis.next.isEmpty
        ? [] : diagnosis.next.map(\.text).alternatives(after: "next: ") + [""]
    }
    var lines = ["cause: \(cause): \(diagnosis.health[cause]?.evidence ?? "")"]
    if let fault = diagnosis.fault {
      lines += [
        "known fault \(fault.id): \(fault.title)", "  why: \(fault.cause)",
      ]
      lines += fault.fixes.alternatives(after: "  fix: ")
    }
    lines += ["  next: \(next(cause))"]
    let others = diagnosis.health.causes.filter {
      $0.component != cause.component && diagnosis.health[$0]?.waitsOn == nil
    }
    if let other = others.first {
      lines.append("  then: diagnose again, because \(other) has also failed")
    }
    if !diagnosis.journal.isEmpty {
      lines.append("journal of \(cause.node):")
      let text = LogText(
        nodes: [], units: diagnosis.journal.map(\.unit), style: TextStyle(isColoured: false))
      lines += diagnosis.journal.flatMap(text.lines).map { " " + $0.content }
    }
    if let error = diagnosis.journalError { lines.append("journal unavailable: \(error)") }
    if !diagnosis.console.isEmpty {
      lines.append("console of \(cause.node):")
      lines += diagnosis.console.map { "  " + $0.cleaned }
    }
    return lines + [""]
  }

  /// Returns a command that fixes the root cause, or else one that helps to investigate it.
  func next(_ cause: HealthCause) -> String {
    let hasLogs = LogSource.names.contains(cause.component.rawValue)
    let other: ArgumentList =
      spec.node(cause.node)?.existing == nil ? "doctor" : ["ssh", cause.node]
    let fallback = AdvisedCommand.dcosforge(
      hasLogs ? ["logs", cause.node, "--component", cause.component.rawValue] : other)
    return (diagnosis.next.first?.command ?? diagnosis.fault?.command ?? fallback).description
  }
}

package struct KnownFaultText: Sendable {
  private let fault: KnownFault

  package init(_ fault: KnownFault) { self.fault = fault }

  package var lines: [String] {
    var lines = ["\(fault.id): \(fault.title)", "", "symptoms:"]
    lines += fault.recognition.map { "  " + $0 }
    lines += ["why: \(fault.cause)"] + fault.fixes.alternatives(after: "fix: ")
    if let command = fault.command { lines.append("command: \(command)") }
    return lines + ["source: \(fault.source)"]
  }
}
