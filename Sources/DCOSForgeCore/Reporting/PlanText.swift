import ForgeSupport
package import ForgePlanning
package import ForgeModel
package import ForgeEvents

/// A plan in words: what would be done to each node, and why.
package struct PlanText: Sendable {
  private let spec: ClusterSpec
  private let plan: Plan

  package init(_ spec: ClusterSpec, _ plan: Plan) {
    self.spec = spec
    self.plan = plan
  }

  /// The lines: refusals first, then the steps by node, warnings, and the count.
  package var lines: [String] {
    var lines = refusalLines
    let steps = Dictionary(grouping: plan.steps, by: \.id.node)
    lines += group("cluster", steps[nil, default: []].filter { $0.id.hypervisor == nil })
    for name in spec.hypervisors.map(\.name) {
      lines += group(
        "hypervisor \(name)", steps[nil, default: []].filter { $0.id.hypervisor == name })
    }
    for node in spec.nodes {
      let hypervisor = plan.placement?[node.name] ?? ""
      let place =
        node.existing != nil ? "existing machine" : hypervisor.isEmpty ? "" : "on \(hypervisor)"
      let title =
        "\(node.name)  \(node.role.rawValue)  \(node.address)"
        + (place.isEmpty ? "" : "  \(place)")
        + (plan.placement?.reasons[node.name].map { " (\($0))" } ?? "")
      if let seen = plan.unseen[node.name] {
        lines += [title, "  ? " + "not seen".padded(to: 14) + "  " + seen, ""]
      } else {
        lines += group(title, steps[node.name, default: []])
      }
    }
    let known = Set(spec.nodes.map(\.name))
    let departed = plan.steps.filter { $0.id.node.map { !known.contains($0) } ?? false }
    for step in departed {
      lines += group("\(step.id.node?.description ?? "")  not in the file", [step])
    }
    lines += plan.warnings.map { "warning: \($0)" }
    if let survival = plan.placement?.survival(of: spec) {
      lines.append(survival)
    } else if spec.existingNodes.isEmpty, plan.steps.contains(where: { $0.id.kind == .pool }) {
      lines.append("All machines are on one host: the cluster does not survive its loss.")
    }
    lines.append(summary)
    return lines
  }

  /// What stands in the way, each with its advice.
  package var refusalLines: [String] {
    plan.refusals.flatMap { refusal in
      var lines = "refused: \(refusal)".split(whereSeparator: \.isNewline).map(String.init)
      lines = lines.prefix(1) + lines.dropFirst().map { "    \($0)" }
      return lines + refusal.adviceLines.map { "  " + $0 }
    }
  }

  /// One line: how much there is to do.
  package var summary: String {
    guard plan.refusals.isEmpty else {
      let way = plan.reimages.isEmpty ? "changes nothing until then" : "offers a reimage"
      return "Refused: \(plan.refusals.count.of("problem")) to fix; dcosforge up \(way)."
    }
    let unseen = plan.unseen.keys.sorted().map(\.description).joined(separator: ", ")
    let steps = plan.steps.filter { $0.id.node.flatMap { plan.unseen[$0] } == nil }
    let changes = steps.count(where: \.changes)
    let unasked = plan.unasked.isEmpty ? "" : " \(plan.unasked.count.of("agent")) not asked."
    if changes == 0 {
      guard unseen.isEmpty else {
        return "No changes where nodes answered. Not seen: \(unseen).\(unasked)"
      }
      return unasked.isEmpty
        ? "No changes: \(spec.name) is as the file wants it."
        : "No changes on the nodes that were asked.\(unasked)"
    }
    let nodes = Set(steps.filter(\.changes).compactMap(\.id.node)).count
    return
      "\(changes.of("change")) on \(nodes.of("node")), \((steps.count - changes).of("check"))."
      + (unseen.isEmpty ? "" : " Not seen: \(unseen).") + unasked
  }

  private func group(_ title: String, _ steps: [PlannedStep]) -> [String] {
    guard !steps.isEmpty else { return [] }
    return [title]
      + steps.map { step in
        let mark = step.id.kind.row.removes ? "-" : step.changes ? "+" : "?"
        return "  \(mark) \(step.id.kind.rawValue.padded(to: 15)) \(step.reason)"
      } + [""]
  }
}

/// A plan as a JSON value, schema 1.
package struct PlanRecord: Codable, Sendable {
  package struct Step: Codable, Sendable {
    /// The kind.
    package var step: String
    /// The node; absent for a step of the whole cluster.
    package var node: String?
    /// The hypervisor; absent unless the step is for one of several.
    package var hypervisor: String?
    package var stage: String
    /// Why it is planned.
    package var reason: String
    /// Whether it is known to change something.
    package var changes: Bool
    /// The names of the steps that must have succeeded.
    package var requires: [String]
    /// The names of the steps that must have ended.
    package var after: [String]
    /// The longest it may take, in milliseconds.
    package var limitMilliseconds: Int64

    enum CodingKeys: String, CodingKey {
      case step, node, hypervisor, stage, reason, changes, requires, after
      case limitMilliseconds = "limit_ms"
    }
  }

  /// How long the run probably takes, in milliseconds.
  package struct Estimate: Codable, Sendable {
    package var likely: Int64
    /// Between these lie eight of ten runs.
    package var least: Int64
    package var most: Int64

    package init(_ estimate: RunEstimate) {
      likely = estimate.likely.wholeMilliseconds
      least = estimate.range.lowerBound.wholeMilliseconds
      most = estimate.range.upperBound.wholeMilliseconds
    }

    enum CodingKeys: String, CodingKey {
      case likely = "likely_ms", least = "least_ms", most = "most_ms"
    }
  }

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  /// Whether anything is known that would be changed.
  package var changes: Bool
  /// The nodes that did not answer: what they need is not known.
  package var unseen: [String]
  /// The steps in order.
  package var steps: [Step]
  /// What stands in the way.
  package var refusals: [EventRecord.Failure]
  /// Doubts that do not stop the run.
  package var warnings: [String]
  /// The hypervisor of each node; absent with only one.
  package var placement: [String: String]?
  /// Absent where no earlier run had such steps.
  package var estimate: Estimate?

  package init(_ spec: ClusterSpec, _ plan: Plan) {
    cluster = spec.name
    changes = plan.hasChanges
    unseen = plan.unseen.keys.sorted().map(\.description)
    steps = plan.steps.map { step in
      Step(
        step: step.id.kind.rawValue, node: step.id.node?.description,
        hypervisor: step.id.hypervisor, stage: step.id.kind.stage.rawValue, reason: step.reason,
        changes: plan.changes(step),
        requires: step.requires.map(\.description), after: step.after.map(\.description),
        limitMilliseconds: step.limit.wholeMilliseconds)
    }
    refusals = plan.refusals.map(EventRecord.Failure.init)
    warnings = plan.warnings
    if let placed = plan.placement, spec.hypervisors.count > 1 {
      placement = Dictionary(
        uniqueKeysWithValues: spec.nodes.map { ($0.name.description, placed[$0.name]) })
    }
  }
}
