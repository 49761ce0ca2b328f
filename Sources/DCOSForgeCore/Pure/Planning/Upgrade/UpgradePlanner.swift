import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// DC/OS that changes where it runs.
struct UpgradePlanner {
  let blueprint: Blueprint
  let nodeStates: [NodeState]
  let upgrade: UpgradeDecision
  let defersUpgrade: Bool
  let drift: DriftReview
  let step: StepFactory
  private var spec: ClusterSpec { blueprint.spec }
  private var request: Request { blueprint.request }

  /// What to do where nodes that run cannot get what the file says.
  private var recoveryRemedies: [Remedy] {
    if let later = upgrade.releases.max(), later > spec.dcos.version {
      return [
        .revert(
          "set \(later) in the cluster file again and run `dcosforge up`; rolling back to "
            + "\(spec.dcos.version) requires a snapshot, or a rebuild and the backup; "
            + "see the upgrading guide (`man dcosforge`)")
      ]
    }
    guard spec.imported == nil else { return [.revert()] }
    let rebuild: Remedy =
      spec.existingNodes.isEmpty
      ? .run("wipe --all --rejoin", to: "rebuild the cluster", erasing: "all data")
      : .run("destroy", to: "start over, with reimaged existing machines", erasing: "all data")
    return [.revert(), rebuild]
  }

  /// Why nodes that run cannot get what the file says.
  var refusals: [ForgeError] {
    if defersUpgrade, let new = nodeStates.first(where: { $0.install != nil }) {
      return [
        ForgeError(
          .refused, "cannot be installed while an upgrade is due", on: new.node.name.description,
          observed: "the cluster file has another DC/OS version or configuration than the nodes",
          next: [.revert("revert that change"), .run("up", to: "apply it")])
      ]
    }
    guard !upgrade.nodes.isEmpty else { return [] }
    let names = upgrade.nodes.map(\.name.description).joined(separator: ", ")
    func refusal(_ summary: String, _ observed: [String], _ next: [Remedy]) -> ForgeError {
      ForgeError(
        .refused, summary, on: "genconf",
        observed: (observed + ["installed with the old values: \(names)"]).joined(separator: "\n"),
        next: next)
    }
    if !upgrade.forbidden.isEmpty {
      let summary = "this configuration change cannot be applied to running nodes"
      return [refusal(summary, upgrade.forbidden, recoveryRemedies)]
    }
    if !upgrade.risks.isEmpty, !request.acceptsRisk {
      return [
        refusal(
          "this change is risky to apply to running nodes", upgrade.risks,
          [.revert(), .run("up --accept-risk", to: "accept the risk")])
      ]
    }
    let releases = upgrade.releases.union([spec.dcos.version])
    if request.drains, let old = releases.min(), !old.drainsAgents {
      return [
        refusal(
          "agents of DC/OS \(old) cannot be drained", ["draining requires DC/OS 2.0 or later"],
          [.external(.changeArguments, "omit --drain: tasks keep running during the upgrade")])
      ]
    }
    // A node that does not get through it may be made again in its middle.
    let isWhole = nodeStates.count == spec.nodes.count
    if !isWhole || !request.wiping.isEmpty && !upgrade.isBegun {
      return [
        refusal(
          "other nodes must be upgraded first", upgrade.lines { _ in "" },
          [
            .revert(),
            .run("up", to: isWhole ? "upgrade before the wipe" : "upgrade without --node"),
          ])
      ]
    }
    let absent = nodeStates.filter {
      $0.node.role != .bootstrap && ($0.transition.makes || $0.facts?.dcos == .absent)
    }
    guard !upgrade.isBegun else { return [] }
    if upgrade.isMixed, upgrade.changesForeignNodes, !request.acceptsRisk {
      return [
        refusal(
          "the nodes differ among themselves", upgrade.lines { _ in "" },
          [.run("up --accept-risk", to: "bring all of them to the cluster file")])
      ]
    }
    if upgrade.isMixedWithoutCause || !absent.isEmpty {
      return [
        refusal(
          "all masters and agents must run the same version and configuration before an upgrade",
          absent.map { "DC/OS is not installed on \($0.node.name)" },
          [.revert("revert the change, run dcosforge up, then apply the change again")])
      ]
    }
    return drift.unlistedRefusal.map { [$0] } ?? []
  }

  /// What running nodes keep although the file changed, and what an upgrade brings with it.
  var warnings: [String] {
    let steps = upgrade.releases.sorted().flatMap {
      UpgradePaths.warnings(from: $0, to: spec.dcos.version)
    }
    var seen: Set<String> = []
    var warnings = upgrade.unaffected.map { "applies only to newly installed nodes: \($0)" }
    if request.acceptsRisk {
      let differ = upgrade.isMixed && upgrade.changesForeignNodes && !upgrade.isBegun
      warnings += (upgrade.risks + (differ ? ["the nodes differ among themselves"] : []))
        .map { "accepted risk: \($0)" }
    }
    if defersUpgrade { warnings.append("an upgrade is due, which only `dcosforge up` applies") }
    warnings += steps.filter { seen.insert($0).inserted }
    if request.drains, upgrade.releases.contains(where: \.dropsTaskAfterDrain) {
      warnings.append(
        "--drain before DC/OS 2.0.5: an agent that had no tasks drops the first task it gets "
          + "afterwards (MESOS-10118)")
    }
    return warnings
  }

  /// The steps that exchange DC/OS; none where it is as the file says.
  var steps: [PlannedStep] {
    guard !upgrade.nodes.isEmpty else { return [] }
    let masters = upgrade.nodes.filter { $0.role == .master }
    let reason = upgrade.summary(to: spec.dcos.version)
    var steps = upgrade.nodes.map {
      step(.fetchPackages, $0.name, reason: "download ahead of the upgrade")
    }
    steps += detectChecks
    // Of a change that has begun, the nodes are no longer what a backup should hold.
    if !upgrade.isBegun {
      steps += [
        step(.upgradeGate, reason: "the cluster must be healthy before an upgrade").with(
          .upgradeGate(
            leaving: drift.leaving, excused: Set(upgrade.interruptedAgents.map(\.address)))),
        step(.backup, reason: "save cluster state before the upgrade"),
      ]
    }
    if !masters.isEmpty {
      var exchange = step(.upgradeMasters, reason: reason)
        .with(.upgradeMasters(from: upgrade.releases.sorted()))
      exchange.limit = exchange.limit * spec.nodes(.master).count
      exchange.losses = spec.nodes(.master).map {
        Loss(.interrupt, .services, of: $0.name, "DC/OS's services, one master at a time")
      }
      exchange.losses += drift.losses(on: masters)
      steps.append(exchange)
    }
    return steps + agentUpgrades(reason)
  }

  /// A script may have been edited on a node because the one in `genconf/` fails there.
  private var detectChecks: [PlannedStep] {
    let byName = Dictionary(grouping: nodeStates, by: \.node.name)
    let wanted = GenerationInputs(text: blueprint.generation.inputs)
    return upgrade.nodes.compactMap { node -> PlannedStep? in
      guard let nodeState = byName[node.name]?.first, nodeState.install == nil,
        let record = nodeState.facts?.installedFrom
      else { return nil }
      let changes = GenerationInputs(text: record).changes(to: wanted)
      guard changes.contains(where: { $0.name.contains("detect") }) else { return nil }
      return step(.ipDetect, nodeState.node.name, reason: "the node must keep its address")
    }
  }

  private func agentUpgrades(_ reason: String) -> [PlannedStep] {
    let drains = request.drains
    let reason = reason + (drains ? "; tasks are drained first" : "")
    return spec.batched(upgrade.nodes.filter(\.role.isAgent)).map { agent, before in
      var exchange = step(
        .upgradeAgent, agent.name,
        reason: before.isEmpty ? "\(reason); the other agents wait for it" : reason,
        requires: before.map { StepID(.upgradeAgent, $0.name) })
      if before.isEmpty { exchange.limit += spec.limits.quorum }
      if drains { exchange.limit += spec.limits.join }
      exchange.losses += drift.losses(on: [agent])
      return exchange
    }
  }

  /// An imported cluster may have no bootstrap node.
  var bootstrapRefusal: ForgeError? {
    guard spec.imported != nil, spec.bootstrap == nil, !upgrade.nodes.isEmpty,
      upgrade.forbidden.isEmpty,
      drift.refusal == nil
    else { return nil }
    let names = upgrade.nodes.map(\.name.description).brief
    return ForgeError(
      .refused, "this change needs a bootstrap node and the installer", on: spec.name,
      observed: (upgrade.lines { _ in "" } + ["installed with the old values: \(names)"])
        .joined(separator: "\n"),
      next: [
        .revert(),
        .edit(
          "add a node with the role bootstrap, put dcos_generate_config.sh next to the "
            + "cluster file (`dcosforge recover-installer` rebuilds a lost one) and run "
            + "`dcosforge adopt`"),
      ])
  }
}

extension ObservedCluster {
  /// What DC/OS on these nodes comes from, where it is installed.
  fileprivate func installations(on specs: [NodeSpec]) -> [(NodeSpec, String, DCOSVersion?)] {
    let reports = specs.compactMap { node -> (NodeSpec, FactsReport)? in
      if case .facts(let facts)? = nodes[node.name] { (node, facts) } else { nil }
    }
    let records = Set(reports.compactMap(\.1.installedFrom))
    // A node that lost its record is taken for one like the others, where these are alike.
    let common = records.count == 1 ? records.first ?? "" : ""
    return reports.filter(\.1.dcos.isFinished).map { ($0, $1.installedFrom ?? common, $1.release) }
  }
}

extension Blueprint {
  /// A node that shows that the upgrade has passed its gate and backup.
  package func witnessOfUpgrade(among facts: [NodeName: FactsReport]) -> NodeName? {
    let observed = ObservedCluster(hypervisors: [:], nodes: facts.mapValues { .facts($0) })
      .translated(for: self)
    return UpgradeDecision(
      observed.installations(on: wanted.spec.members), wanted: generation.inputs,
      generated: observed.generatedNodes
    ).witness
  }
}

extension UpgradeDecision {
  /// Each node knows what it was installed from; the bootstrap node may be off, or new.
  init(_ nodeStates: [NodeState], _ blueprint: Blueprint, _ observed: ObservedCluster) {
    let staying = nodeStates.filter { !$0.transition.makes && $0.facts != nil }.map(\.node)
    let masters = nodeStates.filter { $0.node.role == .master }.map(\.facts?.master)
    self.init(
      observed.installations(on: staying), wanted: blueprint.generation.inputs,
      generated: observed.generatedNodes,
      hasBegun: Self.isReimagingMidUpgrade(nodeStates, blueprint),
      canGoBack: Self.canGoBack(to: blueprint.spec.dcos.version, masters))
  }

  /// Whether the change has begun, and a node is made again that did not get through it: then only
  /// the bootstrap node may know.
  private static func isReimagingMidUpgrade(_ nodeStates: [NodeState], _ blueprint: Blueprint)
    -> Bool
  {
    let generated = nodeStates.first { $0.node.role == .bootstrap }?.facts?.generated
    return generated == blueprint.generation.inputs
      && nodeStates.contains { nodeState in
        nodeState.node.role != .bootstrap
          && (nodeState.transition.makes || nodeState.facts?.dcos == .absent)
          && (blueprint.wanted.keys.hosts[nodeState.node.name]?.generation ?? 1) > 1
      }
  }

  /// Whether a node with this record is in the middle of a change to what is wanted.
  ///
  /// The file may have been corrected since. A later release is no correction: it needs its own
  /// gate and backup.
  static func hasBegun(_ installed: String, to wanted: String) -> Bool {
    let old = GenerationInputs(text: installed)
    let new = GenerationInputs(text: wanted)
    guard let change = old.unfinishedChange else { return false }
    return change == Upgrade.note(for: wanted) || old.version == new.version
  }

  /// Whether surely no master has led with a later release than this.
  ///
  /// A service that loses the lead ends. So when one master has a later release, and the services
  /// of all others have run since before it got that, one of the others has led all the time. With
  /// two that is not known: the exchange of the second may have made the first one lead.
  package static func canGoBack(
    to version: DCOSVersion, _ masters: [FactsReport.MasterRecord?]
  ) -> Bool {
    let later = masters.filter { master in
      master.flatMap { DCOSVersion($0.release) }.map { $0 > version } ?? true
    }
    guard masters.count > 1, later.count == 1, let activated = later[0]?.activated else {
      return false
    }
    let others = masters.compactMap(\.self).filter { $0 != later[0] }
    return others.count == masters.count - 1
      && others.allSatisfy { $0.electing > 0 && $0.electing < activated }
  }

  /// Own nodes may differ where a change has stopped at an agent, so that it can be reverted.
  fileprivate var isMixedWithoutCause: Bool {
    isMixed && !changesForeignNodes && interruptedAgents.isEmpty
  }

  /// `1.11.13 → 1.12.5`, or the configuration that changes.
  fileprivate func summary(to version: DCOSVersion) -> String {
    let old = releases.subtracting([version]).sorted().map(\.description)
    guard old.isEmpty else { return "\(old.joined(separator: ", ")) → \(version)" }
    return lines { if case .newNodesOnly = $0 { nil } else { "" } }.joined(separator: "; ")
  }
}
