import Algorithms
import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// A planner that changes the version or configuration of DC/OS on running nodes.
struct UpgradePlanner {
  let blueprint: Blueprint
  let nodeStates: [NodeState]
  let upgrade: UpgradeDecision
  let defersUpgrade: Bool
  /// Whether this command skips an upgrade that has already begun, and so cannot be reverted.
  let defersBegunUpgrade: Bool
  let drift: DriftReview
  /// The number of drained agents that are off. A later run upgrades them.
  let restingCount: Int
  let step: StepFactory
  private var spec: ClusterSpec { blueprint.spec }
  private var request: Request { blueprint.request }

  private var recoveryRemedies: [Remedy] {
    if let later = upgrade.releases.max(), later > spec.dcos.version {
      return [
        .revert(
          "set \(later) in the cluster file again and run \(dcosforge: "up"); rolling back to "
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

  var refusals: [ForgeError] {
    if defersUpgrade, let new = nodeStates.first(where: { $0.installReason != nil }) {
      return [
        ForgeError(
          .refused, "cannot be installed while an upgrade is due", on: new.node.name.description,
          observed: "the cluster file has another DC/OS version or configuration than the nodes",
          next: defersBegunUpgrade
            ? [.run("up", to: "finish the upgrade")]
            : [.revert("revert that change"), .run("up", to: "apply it")])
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
    // A pending upgrade blocks runs that select only some nodes. It also blocks a wipe, but only
    // until the upgrade has begun, so that a node whose upgrade fails can be recreated.
    let selectsAllNodes = nodeStates.count + restingCount >= spec.nodes.count
    let wipesBeforeUpgrade = !blueprint.replacement.nodes.isEmpty && !upgrade.isBegun
    if !selectsAllNodes || wipesBeforeUpgrade {
      return [
        refusal(
          "other nodes must be upgraded first", upgrade.lines { _ in "" },
          [
            .revert(),
            .run("up", to: selectsAllNodes ? "upgrade before the wipe" : "upgrade without --node"),
          ])
      ]
    }
    let absent = nodeStates.filter {
      $0.node.role != .bootstrap && ($0.transition.createsVM || $0.facts?.dcos == .absent)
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
          [.revert("revert the change, run \(dcosforge: "up"), then apply the change again")])
      ]
    }
    return drift.unlistedRefusal.map { [$0] } ?? []
  }

  var warnings: [String] {
    let steps = upgrade.releases.sorted().flatMap {
      UpgradePaths.warnings(from: $0, to: spec.dcos.version)
    }
    var warnings = upgrade.unaffected.map { "applies only to newly installed nodes: \($0)" }
    if request.acceptsRisk {
      let differ = upgrade.isMixed && upgrade.changesForeignNodes && !upgrade.isBegun
      warnings += (upgrade.risks + (differ ? ["the nodes differ among themselves"] : []))
        .map { "accepted risk: \($0)" }
    }
    if defersUpgrade { warnings.append("an upgrade is due, which only \(dcosforge: "up") applies") }
    warnings += steps.uniqued()
    return warnings
  }

  var steps: [PlannedStep] {
    guard !upgrade.nodes.isEmpty else { return [] }
    let masters = upgrade.nodes.filter { $0.role == .master }
    let reason = upgrade.summary(to: spec.dcos.version)
    var steps = upgrade.nodes.map {
      step(.fetchPackages, $0.name, reason: "download ahead of the upgrade")
    }
    steps += ipDetectSteps
    // An upgrade that has already begun skips the initial health check and the backup, because a
    // backup should not contain partly upgraded nodes.
    if !upgrade.isBegun {
      steps += [
        step(
          .upgradeGate(
            leaving: drift.leaving, excused: Set(upgrade.interruptedAgents.map(\.address))),
          reason: "the cluster must be healthy before an upgrade"),
        step(.backup, reason: "save cluster state before the upgrade"),
      ]
    }
    if !masters.isEmpty {
      var upgradeStep = step(.upgradeMasters(from: upgrade.releases.sorted()), reason: reason)
      upgradeStep.limit = upgradeStep.limit * spec.nodes(.master).count
      upgradeStep.losses = spec.nodes(.master).map {
        Loss(.interrupt, .services, of: $0.name, "DC/OS's services, one master at a time")
      }
      upgradeStep.losses += drift.losses(on: masters)
      steps.append(upgradeStep)
    }
    return steps + agentUpgrades(reason)
  }

  /// The steps that test a changed detection script, such as `ip-detect`, before the upgrade.
  /// Someone may have edited it on a node because the version in `genconf/` fails there.
  private var ipDetectSteps: [PlannedStep] {
    let byName = Dictionary(grouping: nodeStates, by: \.node.name)
    let wanted = GenerationInputs(text: blueprint.generation.inputs)
    return upgrade.nodes.compactMap { node -> PlannedStep? in
      guard let nodeState = byName[node.name]?.first, nodeState.installReason == nil,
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
      var upgradeStep = step(
        .upgradeAgent(agent.name, isFirstBatch: before.isEmpty),
        reason: before.isEmpty ? "\(reason); the other agents wait for it" : reason,
        requires: before.map { StepID(.upgradeAgent, $0.name) })
      if before.isEmpty { upgradeStep.limit += spec.limits.quorum }
      if drains { upgradeStep.limit += spec.limits.join }
      upgradeStep.losses += drift.losses(on: [agent])
      return upgradeStep
    }
  }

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
            + "cluster file (\(dcosforge: "recover-installer") rebuilds a lost one) and run "
            + "\(dcosforge: "adopt")"),
      ])
  }
}

extension ObservedCluster {
  fileprivate func installations(on specs: [NodeSpec]) -> [(NodeSpec, String, DCOSVersion?)] {
    let reports = specs.compactMap { node -> (NodeSpec, FactsReport)? in
      if case .facts(let facts)? = nodes[node.name] { (node, facts) } else { nil }
    }
    let records = Set(reports.compactMap(\.1.installedFrom))
    // If a node lost its record of the DC/OS configuration that it was installed from, it is
    // assumed to match the other nodes, provided that their records all agree.
    let common = records.count == 1 ? records.first ?? "" : ""
    return reports.filter(\.1.dcos.isFinished).map { ($0, $1.installedFrom ?? common, $1.release) }
  }
}

extension Blueprint {
  /// Returns a node whose record shows that an earlier run did the initial health check and backup.
  package func nodeShowingUpgradeBegan(among facts: [NodeName: FactsReport]) -> NodeName? {
    let observed = ObservedCluster(hypervisors: [:], nodes: facts.mapValues { .facts($0) })
      .translated(for: self)
    return UpgradeDecision(
      observed.installations(on: wanted.spec.members), wanted: generation.inputs,
      generated: observed.generatedNodes
    ).witness
  }
}

extension UpgradeDecision {
  /// Decides which nodes to upgrade from each node's own record. The bootstrap node's record is not
  /// reliable, because that node may be off or new.
  init(_ nodeStates: [NodeState], _ blueprint: Blueprint, _ observed: ObservedCluster) {
    let staying = nodeStates.filter { !$0.transition.createsVM && $0.facts != nil }.map(\.node)
    let masters = nodeStates.filter { $0.node.role == .master }.map(\.facts?.master)
    self.init(
      observed.installations(on: staying), wanted: blueprint.generation.inputs,
      generated: observed.generatedNodes,
      hasBegun: Self.isWipingSystemDiskMidUpgrade(nodeStates, blueprint),
      canRollBack: Self.canRollBack(to: blueprint.spec.dcos.version, masters))
  }

  /// Returns whether a node on which the upgrade failed is being recreated. The bootstrap node may
  /// then have the only record of the upgrade.
  private static func isWipingSystemDiskMidUpgrade(
    _ nodeStates: [NodeState], _ blueprint: Blueprint
  )
    -> Bool
  {
    let generated = nodeStates.first { $0.node.role == .bootstrap }?.facts?.generated
    return generated == blueprint.generation.inputs
      && nodeStates.contains { nodeState in
        nodeState.node.role != .bootstrap
          && (nodeState.transition.createsVM || nodeState.facts?.dcos == .absent)
          && (blueprint.wanted.keys.hosts[nodeState.node.name]?.generation ?? 1) > 1
      }
  }

  /// Returns whether a node's record shows an unfinished upgrade to `wanted`. A configuration that
  /// was corrected since counts as the same upgrade. A later DC/OS version does not, because it
  /// needs its own health check and backup.
  static func hasBegun(_ installed: String, to wanted: String) -> Bool {
    let old = GenerationInputs(text: installed)
    let new = GenerationInputs(text: wanted)
    guard let change = old.unfinishedChange else { return false }
    return change == Upgrade.note(for: wanted) || old.version == new.version
  }

  /// Returns whether it is certain that no master has led with a version later than `version`.
  ///
  /// A service exits when it loses the leadership. So if exactly one master has a later version,
  /// and the services of all other masters have been running since before its upgrade, one of the
  /// others has led throughout. With two upgraded masters this is unknown, because upgrading the
  /// second may have made the first the leader.
  package static func canRollBack(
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

  /// Whether nodes that dcosforge installed need different changes, although no agent's upgrade was
  /// interrupted. After such an interruption they may, so that the operator can revert the upgrade.
  fileprivate var isMixedWithoutCause: Bool {
    isMixed && !changesForeignNodes && interruptedAgents.isEmpty
  }

  /// Returns the version change, such as `1.11.13 → 1.12.5`, or else the changed parameters.
  fileprivate func summary(to version: DCOSVersion) -> String {
    let old = releases.subtracting([version]).sorted().map(\.description)
    guard old.isEmpty else { return "\(old.joined(separator: ", ")) → \(version)" }
    return lines { if case .newNodesOnly = $0 { nil } else { "" } }.joined(separator: "; ")
  }
}
