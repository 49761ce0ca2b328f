package import ForgeEngine
package import ForgeModel
package import ForgePlanning
import ForgeSupport

/// A plan as text that shows what would be done to each node, and why.
package struct PlanResult: PrintedResult {
  private let spec: ClusterSpec
  private let plan: Plan
  private let command: String
  private let estimate: RunEstimate?

  package init(
    _ spec: ClusterSpec, _ plan: Plan, of command: String = "up", estimate: RunEstimate? = nil
  ) {
    self.estimate = estimate
    self.command = command
    self.spec = spec
    self.plan = plan
  }

  package var record: PlanRecord {
    var record = PlanRecord(spec, plan)
    record.estimate = estimate.map(PlanRecord.Estimate.init)
    return record
  }

  package var lines: [String] {
    planLines + (plan.refusals.isEmpty ? [estimate?.text].compactMap(\.self) : [])
  }

  private var planLines: [String] {
    var lines = overview + refusalLines
    let steps = Dictionary(grouping: plan.steps, by: \.id.node)
    let shared = steps[nil, default: []].filter { $0.id.hypervisor == nil }
    let gates: [StepKind] = [.quorum, .health, .trial, .workloads]
    lines += group("cluster", shared.filter { !gates.contains($0.id.kind) })
    for name in spec.hypervisors.map(\.name) {
      lines += group(
        "hypervisor \(name)", steps[nil, default: []].filter { $0.id.hypervisor == name })
    }
    let unseen = unreachableReasons
    for node in spec.nodes {
      let hypervisor = plan.placement?[node.name] ?? ""
      let vmPlace = hypervisor.isEmpty ? "" : "on \(hypervisor)"
      let place = node.existing != nil ? "existing machine" : vmPlace
      let title =
        "\(node.name)  \(node.role.rawValue)  \(node.address)"
        + (place.isEmpty ? "" : "  \(place)")
        + (plan.placement?.reasons[node.name].map { " (\($0))" } ?? "")
      if let seen = unseen[node.name] {
        lines += [title, "  ? " + "unreachable".padded(to: 14) + "  " + seen, ""]
      } else {
        lines += group(title, steps[node.name, default: []])
      }
    }
    let known = Set(spec.nodes.map(\.name))
    let departed = plan.steps.filter { $0.id.node.map { !known.contains($0) } ?? false }
    for step in departed {
      lines += group("\(step.id.node?.description ?? "")  not in the cluster file", [step])
    }
    lines += group("cluster", shared.filter { gates.contains($0.id.kind) })
    if case let losses = LossText(plan.losses).planned, !losses.isEmpty, plan.refusals.isEmpty {
      lines += losses + [""]
    }
    if case let apps = Self.lines(stayingUp: plan.outlooks), !apps.isEmpty,
      plan.refusals.isEmpty
    {
      lines += apps + [""]
    }
    if let kept = plan.keptDisks.summary {
      lines.append("\(kept); \(dcosforge: "disks") lists them.")
    }
    lines += plan.warnings.map { "warning: \($0)" }
    if let survival = plan.placement?.survival(of: spec) {
      lines.append(survival)
    } else if spec.existingNodes.isEmpty, plan.steps.contains(where: { $0.id.kind == .pool }) {
      lines.append("All VMs are on one host: the cluster will not survive a host failure.")
    }
    lines.append(summary)
    return lines
  }

  /// Returns the lines for the workloads that have no gap. The others are among the outages.
  package static func lines(stayingUp outlooks: [WorkloadOutlook]) -> [String] {
    let groups = outlooks.filter { $0.gap == nil }.gathered(by: \.promise).map { same in
      "  \(same.map(\.id).joined(separator: ", ")): \(same[0].promise)"
    }
    return groups.isEmpty ? [] : ["Workloads that stay up:"] + groups
  }

  /// The nodes and resources of a new cluster.
  private var overview: [String] {
    guard plan.createsCluster else { return [] }
    let nodes = spec.nodes.filter { !plan.uninspected.contains($0.name) }
    var table = Table(header: ["  NODES", "ROLE", "MEMORY", "VCPUS", "DISKS"])
    func cells(_ node: NodeSpec) -> [String] {
      guard node.existing == nil else { return [node.role.rawValue, "-", "-", "existing machine"] }
      let disks = ["\(node.size.disk)"] + node.size.dataDisks.map { "\($0.size) at \($0.mount)" }
      return [
        node.role.rawValue, "\(node.size.memory)", "\(node.size.vcpus)",
        disks.joined(separator: ", "),
      ]
    }
    for same in nodes.gathered(by: cells) {
      table.add(["  " + same.map(\.name).nodeSet] + cells(same[0]))
    }
    let sizes = nodes.filter { $0.existing == nil }.map(\.size)
    let memory = sizes.map(\.memory).reduce(ByteCount(bytes: 0), +)
    let disks = sizes.flatMap { [$0.disk] + $0.dataDisks.map(\.size) }.reduce(
      ByteCount(bytes: 0), +)
    let head =
      "New cluster \(spec.name): DC/OS \(spec.dcos.version) on \(nodes.count.of("node"))"
      + (sizes.isEmpty ? "" : ", \(memory.rounded) of memory, up to \(disks.rounded) of disk")
    return [head] + table.lines + [""]
  }

  package var refusalLines: [String] {
    SharedFailure.all(plan.refusals, in: spec).flatMap { refusal -> [String] in
      var lines = "refused: \(refusal.first)".split(whereSeparator: \.isNewline).map(String.init)
      if refusal.nodes.count > 1 {
        lines = ["refused: \(refusal.headline)"] + refusal.observedLines()
      }
      lines = lines.prefix(1) + lines.dropFirst().map { "    \($0)" }
      return lines + refusal.adviceLines.map { "  " + $0 }
    }
  }

  /// The reason why each node is unreachable. A shared reason is spelled out only once.
  private var unreachableReasons: [NodeName: String] {
    var reasons = plan.unseen
    let seen = spec.nodes.compactMap { node in plan.unseen[node.name].map { (node.name, $0) } }
    for (nodes, _) in spec.folded(seen) {
      for node in nodes.dropFirst() { reasons[node] = "same as on \(nodes[0])" }
    }
    return reasons
  }

  package var summary: String {
    guard plan.refusals.isEmpty else {
      let way =
        plan.nodesNeedingNewVM.isEmpty || command != "up" ? "will not run" : "offers to reimage"
      return "Refused: \(plan.refusals.count.of("problem")) to fix; \(command) \(way)."
    }
    if !plan.restoredGenerations.isEmpty {
      let nodes = plan.restoredGenerations.keys.sorted().nodeSet
      return "Returning \(nodes) to the old disks."
    }
    let unseen = plan.unseen.keys.sorted().map(\.description).joined(separator: ", ")
    let steps = plan.steps.filter { $0.id.node.flatMap { plan.unseen[$0] } == nil }
    let changes = steps.count(where: \.changes)
    if !steps.isEmpty, steps.allSatisfy({ $0.id.kind == .reachable }) {
      let nodes = steps.compactMap(\.id.node).nodeSet
      return "Waiting for \(nodes), which may admit removed keys and addresses until then."
    }
    let uninspected =
      plan.uninspected.isEmpty ? "" : " \(plan.uninspected.count.of("agent")) not checked."
    if changes == 0 {
      guard unseen.isEmpty else {
        return "No changes on reachable nodes. Unreachable: \(unseen).\(uninspected)"
      }
      guard command == "up" else { return "No changes." }
      return uninspected.isEmpty
        ? "No changes: \(spec.name) matches the cluster file."
        : "No changes on the checked nodes.\(uninspected)"
    }
    let nodes = Set(steps.filter(\.changes).compactMap(\.id.node)).count
    return
      changes.of("change") + (nodes == 0 ? "" : " on \(nodes.of("node"))")
      + ", \((steps.count - changes).of("check"))."
      + (unseen.isEmpty ? "" : " Unreachable: \(unseen).") + uninspected
  }

  private func group(_ title: String, _ steps: [PlannedStep]) -> [String] {
    guard !steps.isEmpty else { return [] }
    return [title]
      + steps.map { step in
        let hasLastingLoss = step.losses.contains(where: \.key.kind.isPermanent)
        let changeSymbol = step.changes ? "+" : "?"
        let symbol = hasLastingLoss ? "-" : changeSymbol
        return "  \(symbol) \(step.id.kind.rawValue.padded(to: 15)) \(step.reason)"
      } + [""]
  }
}
