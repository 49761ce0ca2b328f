import ForgeDCOS
package import ForgeEngine
package import ForgeModel
import ForgePlanning
import ForgeSupport

/// What is shown at the end of a run: nodes, failures, endpoints, and the time against the critical
/// path.
package struct RunSummary: Sendable {
  private let spec: ClusterSpec
  private let report: RunReport

  package init(_ spec: ClusterSpec, _ report: RunReport) {
    self.spec = spec
    self.report = report
  }

  /// The lines of the whole summary.
  package var lines: [String] {
    var lines = nodeTable + [""]
    if case let gone = LossText(report.losses).gone, !gone.isEmpty { lines += gone + [""] }
    lines += warningLines + failureLines
    if report.status == .success,
      let verdict = report.records.first(where: { $0.step.id.kind == .health })
    {
      if !spec.ignoredChecks.isEmpty, case .unchanged(let text) = verdict.outcome {
        lines += ["\(spec.name) is \(text)", ""]
      }
      lines += endpointLines + [""]
    }
    return lines + timeLines
  }

  private var nodeTable: [String] {
    var table = Table(header: ["NODE", "ROLE", "ADDRESS", "RESULT"])
    let records = Dictionary(grouping: report.records, by: \.step.id.node)
    let verdict = report.records.first { $0.step.id.kind == .health }
    // One step exchanges all masters that were to fetch packages.
    let exchange = report.records.filter { record in
      if case .changed = record.outcome { record.step.id.kind == .upgradeMasters } else { false }
    }
    for node in spec.nodes where !report.plan.unasked.contains(node.name) {
      var own = records[node.name, default: []]
      if node.role == .master, own.contains(where: { $0.step.id.kind == .fetchPackages }) {
        own += exchange
      }
      table.add([
        node.name.description, node.role.rawValue, node.address.description,
        Self.result(own, verdict),
      ])
    }
    return table.lines
  }

  /// The first failure of a node, else why it was skipped, else what was changed.
  private static func result(_ own: [StepRecord], _ verdict: StepRecord?) -> String {
    if let failed = own.first(where: { $0.failure != nil }), let error = failed.failure {
      return "FAILED \(failed.step.id.kind.rawValue): \(error.summary)"
    }
    for record in own {
      switch record.outcome {
      case .skipped(let because, _):
        return "skipped at \(record.step.id.kind.rawValue) because of \(because)"
      case .stopped: return "stopped before \(record.step.id.kind.rawValue)"
      case .changed(let text) where record.step.id.kind == .adopt: return text
      case .changed, .unchanged, .failed: continue
      }
    }
    let state: String
    switch verdict?.outcome {
    case .changed, .unchanged: state = "healthy"
    default: state = "done"
    }
    let changes = own.count { if case .changed = $0.outcome { true } else { false } }
    return changes == 0 ? "\(state), unchanged" : "\(state), \(changes.of("change"))"
  }

  /// Each warning once: the nodes of one image have the same.
  private var warningLines: [String] {
    var steps: [String: [StepID]] = [:]
    for record in report.records {
      for warning in record.outcome.warnings { steps[warning, default: []].append(record.step.id) }
    }
    let lines = steps.map { warning, steps in
      let first = steps.compactMap(\.node).min()?.description ?? spec.name
      return "warning: \(first)\(steps.count > 1 ? " and \(steps.count - 1) more" : ""): \(warning)"
    }
    return lines.isEmpty ? [] : lines.sorted() + [""]
  }

  private var failureLines: [String] {
    let failures = report.records.compactMap { record in
      record.failure.map { (step: record.step.id, error: $0) }
    }
    let single = failures.filter { $0.error.findings.isEmpty }.flatMap {
      (step, error) -> [String] in
      ["\(step) failed\(place(of: error, in: step)): \(error.summary)"]
        + error.detailLines.map { "  " + $0 } + [""]
    }
    return single + findingLines(failures.map(\.error).filter { !$0.findings.isEmpty })
  }

  /// Where a step failed, when its name does not say so.
  private func place(of error: ForgeError, in step: StepID) -> String {
    let isSaid = error.subject.isEmpty || error.subject == step.node?.description
    return isSaid ? "" : " on \(error.subject)"
  }

  /// The faults of all nodes in one table.
  private func findingLines(_ errors: [ForgeError]) -> [String] {
    guard !errors.isEmpty else { return [] }
    var table = Table(header: ["NODE", "FAILED", "DETAILS", "FIX"])
    for error in errors {
      for finding in error.findings {
        table.add([error.subject, finding.check, finding.detail, finding.fix])
      }
    }
    return table.lines + Set(errors.flatMap(\.adviceLines)).sorted(by: >) + [""]
  }

  private var endpointLines: [String] {
    let masters = spec.nodes(.master)
    return masters.prefix(1).map { "DC/OS dashboard     \(Endpoint(.dashboard, on: $0).url)" }
      + masters.map {
        "Exhibitor \($0.name.description.padded(to: 9)) \(Endpoint(.exhibitor, on: $0).url)"
      }
  }

  private var timeLines: [String] {
    let path = CriticalPath(report.records)
    var line = "Took \(report.elapsed.brief)"
    if !path.steps.isEmpty { line += "; critical path \(path.total.brief): \(path.text)" }
    return [line]
  }
}
