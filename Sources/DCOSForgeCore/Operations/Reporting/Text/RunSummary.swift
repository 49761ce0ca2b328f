import Algorithms
package import ForgeEngine
package import ForgeModel
import ForgePlanning
import ForgeSupport

package struct RunSummary: Sendable {
  private let spec: ClusterSpec
  private let report: RunReport

  package init(_ spec: ClusterSpec, _ report: RunReport) {
    self.spec = spec
    self.report = report
  }

  package var lines: [String] {
    let failures = SharedFailure.all(
      report.records.filter { $0.failure?.findings.isEmpty == true }, in: spec)
    var lines = nodeTable(
      detailedBelow: Set(failures.filter { $0.nodes.count > 1 }.flatMap(\.nodes)))
    lines.append("")
    if case let gone = LossText(report.losses).gone, !gone.isEmpty { lines += gone + [""] }
    lines += warningLines + failureLines(failures) + findingLines
    if report.status == .success,
      let verdict = report.records.first(where: { $0.step.id.kind == .health })
    {
      if !spec.ignoredChecks.isEmpty, case .unchanged(let text) = verdict.outcome {
        lines += ["\(spec.name) is \(text)", ""]
      }
      lines += ["Open the DC/OS dashboard with \(dcosforge: "endpoints --open")", ""]
    }
    return lines + timeLines + shortageLines
  }

  /// The lines for the workloads that the run leaves short. They come last, where they are seen.
  private var shortageLines: [String] {
    let lines = ShortageText(report.shortages).lines
    return lines.isEmpty ? [] : [""] + lines
  }

  private func nodeTable(detailedBelow: Set<NodeName>) -> [String] {
    var table = Table(header: ["NODE", "ROLE", "ADDRESS", "RESULT"])
    let records = Dictionary(grouping: report.records, by: \.step.id.node)
    let trial = report.records.first { $0.step.id.kind == .trial }
    let verdict = trial ?? report.records.first { $0.step.id.kind == .health }
    // A single cluster-wide step upgrades the masters, so its result applies to every master that
    // has a `fetch-packages` step.
    let masterUpgrades = records[nil, default: []].filter { $0.step.id.kind == .upgradeMasters }
    let blamed = Dictionary(grouping: records[nil, default: []]) {
      $0.failure.flatMap(spec.node(blamedBy:))
    }
    var filterUpdates: [NodeName: [StepRecord]] = [:]
    for record in records[nil, default: []] {
      switch (record.step.action, record.outcome) {
      case (.updateFilters(let update), .changed), (.pruneFilters(let update), .changed):
        for node in update.selected { filterUpdates[node, default: []].append(record) }
      default: break
      }
    }
    for node in spec.nodes where !report.plan.uninspected.contains(node.name) {
      var own = records[node.name, default: []] + blamed[node.name, default: []]
      own += filterUpdates[node.name, default: []]
      if node.role == .master, own.contains(where: { $0.step.id.kind == .fetchPackages }) {
        own += masterUpgrades
      }
      table.add([
        node.name.description, node.role.rawValue, node.address.description,
        result(of: node.name, own, verdict, isDetailedBelow: detailedBelow.contains(node.name)),
      ])
    }
    return table.lines
  }

  /// Returns the node's first failure, or else why it was skipped, or else its number of changes.
  private func result(
    of node: NodeName, _ own: [StepRecord], _ verdict: StepRecord?, isDetailedBelow: Bool
  )
    -> String
  {
    if let failed = own.first(where: { $0.failure != nil }), let error = failed.failure {
      if failed.step.id.node == nil, spec.node(blamedBy: error) != node {
        return "\(failed.step.id) failed" + (error.subject.isEmpty ? "" : " on \(error.subject)")
      }
      return "FAILED \(failed.step.id.kind.rawValue)"
        + (isDetailedBelow ? " (see below)" : ": \(error.summary)")
    }
    for record in own {
      switch record.outcome {
      case .skipped(let because, _):
        return "skipped at \(record.step.id.kind.rawValue) because of \(because)"
      case .stopped:
        let kind = record.step.id.kind.rawValue
        guard record.hasNotStarted else { return "stopped during \(kind)" }
        // A wipe commits to all its masters at once, so also of those that it has not reached.
        let isUnchanged = own.allSatisfy { record in
          if case .unchanged = record.outcome { true } else { record.hasNotStarted }
        }
        return "stopped before \(kind)"
          + (isUnchanged && !report.held.contains(node) ? ", unchanged" : "")
      case .changed(let text) where [.adopt, .hostKey].contains(record.step.id.kind): return text
      case .changed, .unchanged, .failed: continue
      }
    }
    let state: String
    switch verdict?.outcome {
    case .changed, .unchanged: state = "healthy"
    default: state = hasOpenGate ? "not confirmed healthy" : "done"
    }
    let changes = own.count { if case .changed = $0.outcome { true } else { false } }
    return changes == 0 ? "\(state), unchanged" : "\(state), \(changes.of("change"))"
  }

  /// Whether the run has a `quorum`, `health` or `trial` step that did not succeed.
  private var hasOpenGate: Bool {
    report.records.contains { record in
      guard [.quorum, .health, .trial].contains(record.step.id.kind) else { return false }
      return switch record.outcome {
      case .changed, .unchanged: false
      case .failed, .stopped, .skipped: true
      }
    }
  }

  /// One line per distinct warning, because nodes that boot the same image warn alike.
  private var warningLines: [String] {
    var steps: [String: [StepID]] = [:]
    for record in report.records {
      for warning in record.outcome.warnings { steps[warning, default: []].append(record.step.id) }
    }
    let lines = steps.map { warning, steps in
      let nodes = steps.compactMap(\.node)
      return "warning: \(nodes.isEmpty ? spec.name : nodes.nodeSet): \(warning)"
    }
    return lines.isEmpty ? [] : lines.sorted() + [""]
  }

  private func failureLines(_ failures: [SharedFailure]) -> [String] {
    failures.flatMap { failure -> [String] in
      ["\(failure.step) failed\(failure.place): \(failure.summary)"]
        + failure.detailLines.map { "  " + $0 } + [""]
    }
  }

  private var findingLines: [String] {
    let errors = report.records.compactMap(\.failure).filter { !$0.findings.isEmpty }
    guard !errors.isEmpty else { return [] }
    var table = Table(header: ["NODE", "FAILED", "DETAILS", "FIX"])
    let rows = errors.flatMap { error in error.findings.map { (on: error.subject, finding: $0) } }
    for same in rows.gathered(by: \.finding) {
      let (subject, finding) = same[0]
      let nodes = same.count > 1 ? same.compactMap { NodeName($0.on) }.nodeSet : subject
      table.add([nodes, finding.check, finding.detail, finding.fix])
    }
    return table.lines + errors.map(\.adviceLines).uniqued().flatMap(\.self) + [""]
  }

  private var timeLines: [String] {
    let path = CriticalPath(report.records)
    var line = "Took \(report.elapsed.brief)"
    if !path.steps.isEmpty { line += "; critical path \(path.total.brief): \(path.text)" }
    return [line]
  }
}
