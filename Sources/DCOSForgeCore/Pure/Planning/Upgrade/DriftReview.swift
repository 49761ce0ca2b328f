package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// A review of changes made outside dcosforge to the nodes' configuration or the set of agents.
struct DriftReview {
  let blueprint: Blueprint
  let upgrade: UpgradeDecision
  let drifts: [NodeName: NodeDrift]
  let agentList: AgentsReport?
  let leaving: Set<IPv4Address>
  private var spec: ClusterSpec { blueprint.spec }

  /// Returns the changes on these nodes that are not in the cluster file or `genconf/`.
  private func drift(of nodes: [NodeSpec]) -> [Drift] {
    guard !drifts.isEmpty else { return [] }
    let wanted = GenerationInputs(text: blueprint.generation.inputs)
    return Drift.grouping(
      nodes.map { node in
        let changes = drifts[node.name]?.changes(missingFrom: wanted) ?? []
        return (node.name, changes.map(\.description))
      })
  }

  func losses(on nodes: [NodeSpec]) -> [Loss] {
    nodes.flatMap { node in
      drift(of: [node]).map { drift in
        Loss(
          .erase, .drift, of: node.name,
          "changes made outside dcosforge (\(drift.changes.joined(separator: "; ")))")
      }
    }
  }

  private var unlistedAgents: [String] {
    agentList?.unlisted(in: spec, leaving: leaving) ?? []
  }

  var refusal: ForgeError? {
    let drift = drift(of: upgrade.nodes)
    guard !drift.isEmpty, !blueprint.request.acceptsRisk else { return nil }
    return ForgeError(
      .refused, "drift: DC/OS was changed outside dcosforge, and `up` would undo that",
      on: spec.name,
      observed: drift.flatMap { drift in drift.changes.map { "\($0) on \(drift.nodes.brief)" } }
        .joined(separator: "\n"),
      next: [
        .edit("to keep the change, \(spec.driftAdvice)"), .run("up --accept-risk", to: "undo it"),
      ]
    )
  }

  var unlistedRefusal: ForgeError? {
    upgrade.nodes.isEmpty || upgrade.isBegun || blueprint.request.acceptsRisk
      ? nil : spec.refusal(ofUnlisted: unlistedAgents)
  }

  var warnings: [String] {
    let missing = drift(of: spec.members)
    var warnings = refusal == nil ? missing.map { "drift on \($0)" } : []
    if spec.imported != nil, missing.isEmpty, !drifts.isEmpty {
      warnings.append(
        "\(drifts.count.of("node")) changed outside dcosforge and match the files; "
          + "\(dcosforge: "adopt") updates their records")
    }
    let agents = unlistedAgents
    if !agents.isEmpty {
      warnings.append("Mesos has agents that the cluster file lacks: \(agents.brief)")
    }
    return warnings
  }
}

extension ClusterSpec {
  package var driftAdvice: String {
    guard imported != nil, let login = nodes(.master).first?.existing?.login else {
      return "put it into the cluster file and genconf/"
    }
    return "run \(dcosforge: ["import", login.host, "--force"]), which reads the masters, "
      + "or edit the files; then \(dcosforge: "adopt")"
  }

  package func refusal(ofUnlisted agents: [String]) -> ForgeError? {
    guard !agents.isEmpty else { return nil }
    return ForgeError(
      .refused, "Mesos has agents that the cluster file lacks; upgrade not started", on: name,
      observed: agents.brief,
      next: [
        .edit(imported == nil ? "add them as existing machines" : driftAdvice),
        .run("up --accept-risk", to: "leave them as they are"),
      ],
      disposition: .final)
  }
}
